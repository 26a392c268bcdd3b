// Slow commands, hot keys and blocked clients of all nodes.

import {keyLink} from './address.js';
import {find, make, problemLines, say, table} from './elements.js';
import {bytesPerSecond, duration, microseconds, percent, time} from './numbers.js';
import {order} from './server.js';

const SLOW_SHOWN = 100;

/** Its value is the field by which the slow commands are sorted. */
const slowOrder = make('select', {id: 'slow-order', 'aria-label': 'Order of the slow commands', onchange: showSlow},
  make('option', {value: 'atSeconds'}, 'Latest first'), make('option', {value: 'usec'}, 'Slowest first'));
find('slow-title').parentElement.append(make('div', {class: 'tools'}, slowOrder));
let slowCalls = [];

function showSlow() {
  const field = slowOrder.value;
  find('slow').replaceChildren(table(
    [['Time', ''], ['Took', 'number'], ['Command', 'wide text'], ['Node', ''], ['Client', '']],
    slowCalls.toSorted((a, b) => b[field] - a[field]).slice(0, SLOW_SHOWN)
      .map(call => [time(call.atSeconds * 1000), microseconds(call.usec), call.command, call.node, call.client]),
    'No slow command. A command is slow if it takes longer than slowlog-log-slower-than.'));
}

export function show({slow, blocked}) {
  slowCalls = slow;
  showSlow();
  find('blocked').replaceChildren(table(
    [['Waits', 'number'], ['Command', 'text'], ['Client', ''], ['Name', 'wide text'], ['Node', '']],
    blocked.map(client => [duration(client.seconds), client.command, client.address, client.name, client.node]),
    'No client waits in a command such as BLPOP.'));
}

find('measure-hot').addEventListener('click', async event => {
  const button = event.currentTarget;
  button.disabled = true;
  say(find('hot-note'), 'Counting commands…');
  try {
    const {seconds, keys, problems} = await order('hot-keys');
    say(find('hot-note'), `in ${seconds} seconds`);
    find('hot').replaceChildren(...problemLines(problems), table(
      [['Of a core', 'number'], ['Network', 'number'], ['Key', 'wide text'], ['Node', '']],
      keys.map(key => [percent(100 * key.time), bytesPerSecond(key.bytesPerSecond), keyLink(key, key.text), key.node]),
      'No command with a key has run.'));
  } catch (problem) {
    say(find('hot-note'), problem.message);
  } finally {
    button.disabled = false;
  }
});
