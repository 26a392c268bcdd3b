// A time series: a range, its chart and its samples.

import {go} from './address.js';
import {axisStyle, lineColour} from './charts.js';
import {make, table} from './elements.js';
import {dateTime, duration} from './numbers.js';

export const TYPE = 'TSDB-TYPE';
const HEIGHT = 200;
/** The width of a digit at an axis, in pixels. */
const DIGIT = 7;

let chart = null;

const resizing = new ResizeObserver(([{contentRect: {width}}]) => width && chart?.setSize({width, height: HEIGHT}));

/** Shows everything but the samples before `body`, which gets them. */
export function show(body, overview, range) {
  const place = make('div', {class: 'series'});
  const bucket = overview.bucketMs < 1000 ? `${overview.bucketMs} ms` : duration(overview.bucketMs / 1000);
  body.before(rangeForm(overview, range), place,
    make('p', {class: 'note'}, !overview.points.length ? ''
      : `${overview.bucketMs ? `The lines are the minimum and the maximum of each ${bucket}. ` : ''}Drag over the chart to choose a range.`),
    make('details', {}, make('summary', {}, 'Properties'), table([['Property', ''], ['Value', 'wide text']], overview.properties, '')));
  if (overview.points.length) {
    chart = plot(place, overview);
    resizing.observe(place);
  }
}

export function close() {
  resizing.disconnect();
  chart?.destroy();
  chart = null;
}

/** Draws the chart again, in the colours of the theme. */
export const recolour = () => chart?.redraw(false, true);

export const samples = rows => table([['Time', ''], ['Value', 'number'], ['Timestamp', 'number']],
  rows.map(([timestamp, value]) => [dateTime(Number(timestamp)), value, timestamp]), 'No samples in this range.');

function rangeForm({firstMs, lastMs}, {from, to}) {
  const [first, last] = [timeInput('from', from, firstMs), timeInput('to', to, lastMs)];
  const submit = event => {
    event.preventDefault();
    go({from: timestamp(first.value), to: timestamp(last.value)});
  };
  return make('form', {class: 'range', onsubmit: submit},
    make('label', {class: 'field'}, 'From ', first), make('label', {class: 'field'}, 'to ', last), make('button', {}, 'Show'),
    from || to ? make('button', {type: 'button', onclick: () => go({from: null, to: null})}, 'All samples') : null);
}

function timeInput(name, value, limitMs) {
  const check = ({target}) => target.setCustomValidity(
    timestamp(target.value) === undefined ? 'Enter a time such as 2027-01-31 12:00, or a timestamp in milliseconds.' : '');
  return make('input', {name, value: value && (dateTime(Number(value)) || value), placeholder: dateTime(limitMs), autocomplete: 'off',
    oninput: check});
}

/** The timestamp of a local time or a number; null for an empty text, undefined for any other. */
function timestamp(typed) {
  const text = typed.trim();
  if (!text || /^\d+$/.test(text)) return text || null;
  const [, date, time = '00:00'] = /^(\d{4}-\d\d-\d\d)(?:[ T](.+))?$/.exec(text) ?? [];
  const ms = date ? Date.parse(`${date}T${time}`) : NaN;
  return Number.isNaN(ms) ? undefined : Math.max(0, ms);
}

/** The time of each tick, and below it the date where that changes. */
function timeLabels(ticks) {
  const parts = ticks.map(tick => dateTime(tick).split(' '));
  return parts.map(([date, time = ''], i) => date === parts[i - 1]?.[0] ? time : `${time}\n${date}`);
}

function plot(place, {points, bucketMs}) {
  const lines = bucketMs ? ['max', 'min'] : ['max'];
  const choose = plot => {
    const [from, to] = [0, plot.select.width].map(offset => Math.max(0, Math.round(plot.posToVal(plot.select.left + offset, 'x'))));
    if (plot.select.width) go({from, to});
  };
  return new uPlot({
    width: place.clientWidth, height: HEIGHT, ms: 1, legend: {show: false}, cursor: {y: false, drag: {setScale: false}},
    hooks: {setSelect: [choose]},
    axes: [{...axisStyle, space: 80, values: (_, ticks) => timeLabels(ticks)},
      {...axisStyle, size: (_, labels) => 16 + DIGIT * Math.max(2, ...(labels ?? []).map(label => label.length))}],
    series: [{}, ...lines.map((_, i) => ({stroke: () => lineColour(i), width: 1.5}))],
  }, [points.map(point => point.atMs), ...lines.map(line => points.map(point => point[line]))], place);
}
