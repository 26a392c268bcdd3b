// Connects the parts of the page.

import * as actions from './actions.js';
import * as charts from './charts.js';
import * as colours from './colours.js';
import * as commands from './commands.js';
import {find, make, say} from './elements.js';
import * as keys from './keys.js';
import {amount, bytes, duration, plural} from './numbers.js';
import * as pair from './pair.js';
import {listen, on} from './server.js';
import * as sizes from './sizes.js';
import * as slots from './slots.js';
import * as timeline from './timeline.js';
import * as topology from './topology.js';

const SILENCE_MS = 6000;
const HEALTH = {complete: 'ok', degraded: 'attention', interrupted: 'clients get errors'};
const VERDICT = /^.*?(?:[;:.](?= )|,(?= but )|$)/s;
/** A command ends with its clause. */
const COMMAND = /(?<=(?:[Rr]un|with) )(\S*granary .*?)(?=; |\. |$)/;

let latest = null;
let connection = '';
let arrived = 0;

function draw() {
  if (!latest || find('cluster').hidden) return;
  pair.show(latest);
  topology.show(latest, charts.chosen(), choose);
  slots.show(latest);
  charts.show(latest);
  actions.show(latest, charts.chosen());
}

/** Shows a node's activity, and what can be done with it. Choosing the node again returns to the whole cluster. */
function choose(id) {
  charts.choose(charts.chosen() === id ? '' : id);
  draw();
}

function report() {
  const silent = latest && Date.now() - arrived > SILENCE_MS;
  const problems = connection ? [connection] : silent ? ['The dashboard has sent nothing for some seconds.'] : latest?.problems ?? [];
  const blind = connection || silent;
  const level = blind ? 'interrupted' : !latest ? '' : latest.level === 'complete' && problems.length ? 'degraded' : latest.level;
  const health = find('health');
  health.dataset.level = level;
  say(health, connection ? 'no connection' : !latest ? 'connecting' : silent ? 'no answer' : HEALTH[level]);
  // The first line answers the first question: are clients served, and what has to be done?
  const first = blind || !latest || latest.level === 'complete' ? [] : [latest.service];
  const notices = [...first, ...problems, ...blind ? [] : latest?.warnings ?? []];
  find('notices').dataset.level = first.length || problems.length ? level : 'degraded';
  const shown = [...find('notices').children].map(notice => notice.textContent);
  if (shown.join('\n') !== notices.join('\n')) {
    find('notices').replaceChildren(...notices.map((notice, i) => i < first.length ? firstLine(notice) : make('p', {}, ...marked(notice))));
  }
}

/** What clients get is the headline. The cause and the advice follow it. */
function firstLine(text) {
  const verdict = text.match(VERDICT)[0];
  return make('p', {class: 'first'}, make('strong', {}, verdict), ...marked(text.slice(verdict.length)));
}

/** The parts of a text, with its commands as code. */
const marked = text => text.split(COMMAND).map((part, i) => i % 2 ? make('code', {}, part) : part);

on('connection', problem => {
  connection = problem;
  report();
});
on('cluster', cluster => {
  latest = cluster;
  arrived = Date.now();
  document.body.dataset.kind = cluster.cluster ? 'cluster' : 'server';
  say(document.querySelector('[data-view=cluster]'), cluster.cluster ? 'Cluster' : 'Server');
  colours.number(cluster.nodes);
  report();
  say(find('summary'), `${plural(cluster.nodes.length, 'node', 'nodes')} · ${amount(cluster.total[5])} ${cluster.total[5] === 1 ? 'key' : 'keys'} · `
    + `${amount(cluster.total[0])} operations/s · ${bytes(cluster.total[4])}`
    + (cluster.backup ? ` · last backup ${duration(Math.max(0, cluster.at / 1000 - cluster.backup))} ago` : '')
    + (cluster.promise ? ` · promise: ${cluster.promise}` : ''));
  document.title = `${cluster.level === 'complete' ? '' : '⚠ '}Granary`;
  draw();
});
on('events', timeline.show);
on('commands', commands.show);
on('sizes', sizes.show);
on('work', actions.progress);

for (const button of document.querySelectorAll('[data-view]')) {
  button.addEventListener('click', () => {
    for (const other of document.querySelectorAll('[data-view]')) {
      other.removeAttribute('aria-current');
      find(other.dataset.view).hidden = other !== button;
    }
    button.setAttribute('aria-current', 'page');
    if (button.dataset.view === 'keys') keys.show();
    draw();
  });
}

function recolour() {
  charts.recolour();
  slots.draw(true);
  draw();
}

try {
  const theme = localStorage.getItem('theme');
  if (theme) document.documentElement.dataset.theme = theme;
} catch {
  // Without storage, the theme is that of the system.
}
find('theme').addEventListener('click', () => {
  const theme = colours.isDark() ? 'light' : 'dark';
  document.documentElement.dataset.theme = theme;
  try {
    localStorage.setItem('theme', theme);
  } catch {
    // It lasts as long as the page.
  }
  recolour();
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', recolour);

setInterval(report, 1000);
listen();
