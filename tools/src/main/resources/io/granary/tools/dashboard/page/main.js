// Connects the parts of the page.

import * as actions from './actions.js';
import * as address from './address.js';
import * as charts from './charts.js';
import * as colours from './colours.js';
import * as commands from './commands.js';
import {find, make, reveal, say} from './elements.js';
import * as keys from './keys.js';
import {amount, bytes, duration, plural} from './numbers.js';
import * as pair from './pair.js';
import * as series from './series.js';
import {listen, on} from './server.js';
import * as sizes from './sizes.js';
import * as slots from './slots.js';
import {store, stored} from './storage.js';
import * as timeline from './timeline.js';
import * as topology from './topology.js';
import * as value from './value.js';
import * as work from './work.js';

const SILENCE_MS = 6000;
const HEALTH = {complete: 'ok', degraded: 'attention', interrupted: 'clients get errors'};
const VERDICT = /^.*?(?:[;:.](?= )|,(?= but )|$)/s;
/** A command ends with its clause. */
const COMMAND = /(?<=(?:[Rr]un|with) )(\S*granary .*?)(?=; |\. |$)/;

const views = [...document.querySelectorAll('[data-view]')];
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
  const first = !latest?.nodes.length;
  latest = cluster;
  arrived = Date.now();
  document.body.dataset.kind = cluster.cluster ? 'cluster' : 'server';
  say(document.querySelector('[data-view=cluster]'), cluster.cluster ? 'Cluster' : 'Server');
  colours.number(cluster.nodes);
  report();
  say(find('summary'), `${plural(cluster.nodes.length, 'node', 'nodes')} · `
    + `${cluster.keysAccuracy} ${plural(cluster.total[5], 'key', 'keys')} · `.trimStart()
    + `${amount(cluster.total[0])} operations/s · ${bytes(cluster.total[4])}`
    + (cluster.backup ? ` · last backup ${duration(Math.max(0, cluster.at / 1000 - cluster.backup))} ago` : '')
    + (cluster.promise ? ` · promise: ${cluster.promise}` : ''));
  document.title = `${cluster.level === 'complete' ? '' : '⚠ '}Granary`;
  if (first) navigate(address.current(), {});
  else draw();
});
on('events', timeline.show);
on('commands', commands.show);
on('sizes', sizes.show);
on('work', work.show);

/** Shows what the page's address names. Keys can be read as soon as the nodes are known. */
function navigate(parameters, chosen) {
  const shown = views.find(view => view.dataset.view === parameters.view) ?? views[0];
  for (const view of views) {
    view.ariaCurrent = view === shown ? 'page' : null;
    view.href = address.urlWith({view: view.dataset.view});
    find(view.dataset.view).hidden = view !== shown;
  }
  if (shown.dataset.view === 'keys' && latest?.nodes.length) {
    keys.show(parameters, chosen);
    value.show(parameters, chosen);
    if ('match' in chosen) reveal(find('search').parentElement);
  }
  draw();
}

address.onChange(navigate);
for (const view of views) view.addEventListener('click', event => address.follow(event, {view: view.dataset.view}));

function recolour() {
  charts.recolour();
  series.recolour();
  slots.draw(true);
  draw();
}

if (stored('theme')) document.documentElement.dataset.theme = stored('theme');
find('theme').addEventListener('click', () => {
  const theme = colours.isDark() ? 'light' : 'dark';
  document.documentElement.dataset.theme = theme;
  store('theme', theme);
  recolour();
});
matchMedia('(prefers-color-scheme: dark)').addEventListener('change', recolour);

navigate(address.current(), {});
setInterval(report, 1000);
listen();
