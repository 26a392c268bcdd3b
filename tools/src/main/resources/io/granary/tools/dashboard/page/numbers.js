// Numbers as people read them.

const grouped = new Intl.NumberFormat('en-US');
const short = new Intl.NumberFormat('en-US', {maximumSignificantDigits: 3});
const tenths = new Intl.NumberFormat('en-US', {maximumFractionDigits: 1});
const NONE = '–';

export const count = number => number == null || number < 0 ? NONE : grouped.format(Math.round(number));

function scaled(number, step, units) {
  if (number == null) return NONE;
  let unit = 0;
  while (Math.abs(number) >= step * 0.9995 && unit < units.length - 1) {
    number /= step;
    unit++;
  }
  return short.format(number) + units[unit];
}

export const significant = number => short.format(number);
export const amount = number => scaled(number, 1000, ['', 'k', 'M', 'G']);
export const bytes = number => scaled(number, 1024, [' B', ' KB', ' MB', ' GB', ' TB']);
export const bytesPerSecond = number => number == null ? NONE : bytes(number) + '/s';
export const microseconds = number => scaled(number, 1000, [' µs', ' ms', ' s']);
export const percent = number => number == null ? NONE : tenths.format(number) + ' %';

export function duration(seconds) {
  if (seconds < 60) return `${Math.round(seconds)} s`;
  if (seconds < 3600) return `${Math.floor(seconds / 60)} min`;
  if (seconds < 172800) return `${Math.floor(seconds / 3600)} h ${Math.floor(seconds % 3600 / 60)} min`;
  return `${Math.floor(seconds / 86400)} days`;
}

export const time = ms => new Date(ms).toLocaleTimeString('en-GB');

/** A local time such as 2027-01-31 12:00:00.250, without milliseconds if they are 0; empty if it is beyond the calendar. */
export function dateTime(ms) {
  const date = new Date(ms);
  if (Number.isNaN(date.getTime())) return '';
  return date.toLocaleString('sv-SE') + (ms % 1000 ? `.${String(ms % 1000).padStart(3, '0')}` : '');
}

export const plural = (number, one, many) => `${count(number)} ${number === 1 ? one : many}`;
