// Makes elements whose content is text. Nothing on the page ever parses markup.

/** `make('td', {class: 'number', onclick: f}, 'text', element, ...)`; null children are left out. */
export function make(tag, properties, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties ?? {})) {
    if (name.startsWith('on')) element.addEventListener(name.slice(2), value);
    else if (value === true) element.setAttribute(name, '');
    else if (value !== false && value != null) element.setAttribute(name, value);
  }
  element.append(...children.filter(child => child != null));
  return element;
}

export const find = id => document.getElementById(id);

/** Sets the text only if it differs, so that screen readers and selections are left in peace. */
export function say(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

/** `columns` are [title, class]; a row has a text or an element for each. */
export function table(columns, rows, nothing) {
  if (rows.length === 0) return make('p', {class: 'note'}, nothing);
  return make('table', {},
    make('thead', {}, make('tr', {}, ...columns.map(([title, kind]) => make('th', {class: kind, scope: 'col'}, title)))),
    make('tbody', {}, ...rows.map(row => make('tr', {}, ...row.map((cell, i) => make('td', {class: columns[i][1]}, cell))))));
}

export const problemLines = problems => [...problems].map(problem => make('p', {class: 'bad problem'}, problem));

/** Scrolls to an element, unless its beginning is in the upper part of the window. */
export function reveal(element) {
  const {top} = element.getBoundingClientRect();
  if (top < document.querySelector('header').offsetHeight || top > innerHeight / 2) element.scrollIntoView();
}
