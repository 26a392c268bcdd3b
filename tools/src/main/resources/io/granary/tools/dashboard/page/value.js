// Shows the value of a key, a part at a time.

import {keyLink} from './address.js';
import {find, make, problemLines, reveal, table} from './elements.js';
import {databaseName, typeName} from './names.js';
import {bytes, count, duration, plural} from './numbers.js';
import * as series from './series.js';
import {on, read} from './server.js';

const box = find('value');
const nothing = box.firstElementChild;
let request = null;
let clustered = true;

on('cluster', ({cluster}) => {
  clustered = cluster;
});

/** Shows the key of the page's address, which has its bytes in base64. A key that the user clicks again is read again. */
export async function show({key, server, database, from, to}, chosen) {
  const mine = {name: key, server, database, from, to};
  if (!('key' in chosen) && JSON.stringify(mine) === JSON.stringify(request)) return;
  request = mine;
  if (key == null) {
    replace(nothing);
    return;
  }
  const value = await read('key', mine).catch(problem => problem);
  if (request !== mine) return;
  if (value instanceof Error) {
    replace(...problemLines([value.message]));
  } else {
    const body = make('div', {class: 'body'});
    replace(make('h3', {class: 'text'}, value.text), make('p', {class: 'note'}, about(value)), ...others(value), body);
    if (value.series) series.show(body, value.series, mine);
    append(body, value, {...mine, server: value.server, database: value.database, type: value.type});
  }
  reveal(box.parentElement);
}

function replace(...children) {
  series.close();
  box.replaceChildren(...children);
}

function about(value) {
  const length = value.type === 'string' ? bytes(value.length)
    : value.series ? plural(value.length, 'sample', 'samples') : plural(value.length, 'element', 'elements');
  return [
    typeName(value.type),
    value.length >= 0 && length,
    value.ttlMs < 0 ? 'does not expire' : `expires in ${duration(value.ttlMs / 1000)}`,
    value.memory >= 0 && `${bytes(value.memory)} in memory`,
    // the types of modules have no encoding of their own
    typeName(value.type) === value.type && value.encoding,
    databaseName(value),
    clustered ? `slot ${value.slot} on ${value.node}` : value.node,
  ].filter(Boolean).join(' · ');
}

const others = value => value.others.map(key =>
  make('p', {class: 'note'}, 'Another key with this name is in ', keyLink(key, databaseName(key) || 'database 0')));

/** Adds a part of the value, and a button for the next part. */
function append(body, part, parameters) {
  if (part.content != null) body.append(make('pre', {class: 'text'}, part.content));
  if (part.columns.length) body.append(part.type === series.TYPE ? series.samples(part.rows) : elements(part));
  if (part.cut) body.append(make('p', {class: 'note'}, `The first ${bytes(part.cut)} are shown.`));
  if (part.notice) body.append(make('p', {class: 'note'}, part.notice));
  if (!part.after) return;
  const failure = make('div', {role: 'alert'});
  const button = make('button', {type: 'button', class: 'more', onclick: async () => {
    button.disabled = true;
    try {
      const next = await read('key', {...parameters, after: part.after});
      button.remove();
      failure.remove();
      append(body, next, parameters);
    } catch (problem) {
      failure.replaceChildren(...problemLines([problem.message]));
      button.disabled = false;
    }
  }}, `Show more of ${count(part.length)}`);
  body.append(failure, button);
}

function elements({columns, rows, ttlsMs}) {
  const ttl = row => !ttlsMs.length ? [] : [ttlsMs[row] < 0 ? 'never' : `in ${duration(ttlsMs[row] / 1000)}`];
  return table([...columns.map(title => [title, 'text']), ...ttlsMs.length ? [['Expires', '']] : []],
    rows.map((cells, row) => [...cells.map(text => make('div', {class: 'element'}, text)), ...ttl(row)]), 'No elements.');
}
