// The memory of the keys by prefix and by type, and the largest keys.

import {keyLink, link} from './address.js';
import {find, make, problemLines, say, table} from './elements.js';
import {databaseName, typeName} from './names.js';
import {bytes, count, percent, plural, time} from './numbers.js';
import {order} from './server.js';

const SUMS = [['Keys', 'number'], ['Memory', 'number'], ['Share', 'number']];

const button = find('measure-sizes');
let running = false;

export function show(sizes) {
  running = sizes.running;
  say(button, running ? 'Stop' : 'Measure again');
  say(find('sizes-note'), state(sizes));
  const sums = (sum, exact = true) => [count(sum.keys), (exact ? '' : 'at least ') + bytes(sum.bytes), percent(100 * sum.bytes / sizes.bytes)];
  find('sizes').replaceChildren(...problemLines(sizes.problems), !sizes.measured ? '' : make('div', {class: 'columns'},
    make('div', {},
      table([['Prefix', 'wide text'], ...SUMS], sizes.prefixes.map(prefix => [prefixLink(prefix), ...sums(prefix, prefix.exact)])),
      table([['Type', 'wide'], ...SUMS], sizes.types.map(type => [typeName(type.type), ...sums(type)]))),
    table([['Largest keys', 'wide text'], ['Type', ''], ['Memory', 'number']], sizes.largest.map(key =>
      [make('div', {}, keyLink(key, key.text), make('p', {class: 'note'}, databaseName(key))), typeName(key.type), bytes(key.bytes)]))));
}

function state({running, stopped, measured, expected, problems, startedMs}) {
  const progress = `${count(measured)} of about ${plural(expected, 'key', 'keys')} measured`;
  if (running) return `Measuring: ${progress}`;
  if (stopped) return `Stopped, so the figures are incomplete: ${progress}`;
  return `${problems.length ? 'Incomplete: ' : ''}${plural(measured, 'key', 'keys')} measured at ${time(startedMs)}`;
}

/** A click searches for the keys of the prefix. */
function prefixLink({text, depth}) {
  if (!text) return make('span', {class: 'note'}, 'no prefix');
  const element = link({view: 'keys', match: `${text.replace(/[*?[\]]/g, '\\$&')}*`, type: null}, text);
  element.style.marginLeft = `${2 * depth}ch`;
  return element;
}

button.addEventListener('click', async () => {
  try {
    await order(running ? 'sizes-stop' : 'sizes-start');
  } catch (problem) {
    say(find('sizes-note'), problem.message);
  }
});
