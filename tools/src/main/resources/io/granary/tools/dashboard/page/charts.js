// The charts of the cluster's activity, or of one node's.

import {find, make, say} from './elements.js';
import {amount, bytes, bytesPerSecond, count, microseconds, percent} from './numbers.js';
import {read} from './server.js';

const HEIGHT = 110;
const HOUR_MS = 3_600_000;

/** Each chart has one or two lines; `row` is the place in the values that the server sends. `tick` replaces `form` at the axis. */
const CHARTS = [
  {title: 'Operations per second', form: amount, lines: [{row: 0}]},
  {title: 'Latency', form: microseconds, lines: [{row: 1, name: 'median'}, {row: 2, name: '99 %'}]},
  {title: 'Processor', form: percent, lines: [{row: 3}]},
  {title: 'Memory', form: bytes, binary: true, lines: [{row: 4}]},
  {title: 'Keys', form: count, tick: amount, lines: [{row: 5}]},
  {title: 'Network', form: bytesPerSecond, binary: true, lines: [{row: 6, name: 'in'}, {row: 7, name: 'out'}]},
  {title: 'Clients', form: count, lines: [{row: 8}]},
  {title: 'Hit rate', form: percent, lines: [{row: 9}], most: 100},
  {title: 'Replication lag', form: bytes, binary: true, lines: [{row: 10}]},
];
const POWERS_OF_TWO = Array.from({length: 50}, (_, i) => 2 ** i);

const themed = name => getComputedStyle(document.documentElement).getPropertyValue(name);
export const lineColour = index => themed(`--line-${index + 1}`);
export const axisStyle = {stroke: () => themed('--muted'), font: '11px system-ui', ticks: {show: false},
  grid: {stroke: () => themed('--grid'), width: 1}};

const scope = find('scope');
const span = find('span');
let rows = null;
let loading = false;
let listed = '';
let plots = [];

/** Adds the newest values of the cluster or the chosen node. */
export function show(cluster) {
  list(cluster.nodes);
  const values = scope.value ? cluster.nodes.find(node => node.id === scope.value)?.values : cluster.total;
  if (!rows) load();
  else if (!loading && cluster.at > rows[0].at(-1)) {
    rows[0].push(cluster.at);
    for (let i = 1; i < rows.length; i++) rows[i].push(values ? values[i - 1] : null);
    while (rows[0][0] < cluster.at - HOUR_MS) rows.forEach(row => row.shift());
    draw();
  }
}

function list(nodes) {
  const now = nodes.map(node => node.id + node.address).join();
  if (now === listed) return;
  listed = now;
  const chosen = scope.value;
  scope.replaceChildren(make('option', {value: ''}, 'all nodes'),
    ...nodes.map(node => make('option', {value: node.id}, node.address)));
  scope.value = nodes.some(node => node.id === chosen) ? chosen : '';
}

async function load() {
  if (loading) return;
  loading = true;
  try {
    const asked = scope.value;
    const answer = await read('history', {node: asked});
    if (asked === scope.value) rows = answer;
  } catch {
    // The next event tries again.
  } finally {
    loading = false;
  }
  if (rows) draw();
}

/** Shows another node, or with an empty ID the whole cluster. */
export function choose(id) {
  scope.value = id;
  rows = null;
  load();
}

export const chosen = () => scope.value;

export function draw() {
  const box = find('charts');
  if (!rows || !box.clientWidth) return;
  if (plots.length === 0) {
    box.replaceChildren(...CHARTS.map(() => make('figure', {}, make('figcaption', {}, make('span', {}), make('output', {})),
      make('div', {class: 'plot'}))));
    plots = CHARTS.map((chart, i) => plot(chart, box.children[i]));
  }
  const until = rows[0].at(-1) / 1000;
  const from = rows[0].findIndex(at => at / 1000 >= until - span.value);
  const times = rows[0].slice(from).map(at => at / 1000);
  CHARTS.forEach((chart, i) => {
    const figure = box.children[i];
    const width = figure.querySelector('.plot').clientWidth;
    if (plots[i].width !== width) plots[i].setSize({width, height: HEIGHT});
    plots[i].setData([times, ...chart.lines.map(line => rows[line.row + 1].slice(from))], false);
    plots[i].setScale('x', {min: until - span.value, max: until});
    say(figure.querySelector('output'), chart.lines.map(line =>
      (line.name ? line.name + ' ' : '') + chart.form(rows[line.row + 1].at(-1))).join(' · '));
  });
}

function plot(chart, figure) {
  say(figure.querySelector('span'), chart.title);
  const place = figure.querySelector('.plot');
  return new uPlot({
    width: place.clientWidth, height: HEIGHT, legend: {show: false}, padding: [8, 4, 0, 0],
    cursor: {sync: {key: 'activity'}, y: false, points: {size: 6}},
    hooks: {setLegend: [plot => hover(plot, chart, figure)]},
    scales: {y: {range: (_, low, high) => [0, chart.most ?? Math.max(high ?? 0, 1) * 1.1]}},
    axes: [{...axisStyle, size: 22, space: 42, grid: {show: false},
      values: (plot, ticks) => ticks.map(tick => plot.valToPos(tick, 'x') < 16 ? '' : clock(tick).slice(0, 5))},
      {...axisStyle, size: 58, space: 32, incrs: chart.binary ? POWERS_OF_TWO : undefined, values: (_, ticks) => ticks.map(chart.tick ?? chart.form)}],
    series: [{}, ...chart.lines.map((_, i) => ({stroke: lineColour(i), width: 1.5, fill: i === 0 ? lineColour(0) + '1c' : undefined,
      points: {show: false}}))],
  }, [[], ...chart.lines.map(() => [])], place);
}

const clock = seconds => new Date(seconds * 1000).toLocaleTimeString('en-GB');

/** Shows the values under the pointer, in all charts at once. */
function hover(plot, chart, figure) {
  const at = plot.cursor.idx;
  if (at == null || plot.cursor.left < 0) return;
  say(figure.querySelector('output'), `${clock(plot.data[0][at])}  `
    + chart.lines.map((_, i) => chart.form(plot.data[i + 1][at])).join(' · '));
}

/** Makes the charts again, in the colours of the theme. */
export function recolour() {
  plots.forEach(each => each.destroy());
  plots = [];
  draw();
}

scope.addEventListener('change', () => choose(scope.value));
span.addEventListener('change', draw);
addEventListener('resize', draw);
