/** Localized formatting of numbers and times. */

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];

/** Formats a size such as 1.5 GiB, rounded down by the rule of the server's `HumanFormat.bytes`. */
export function bytes(size: number | null | undefined): string {
  if (size === null || size === undefined) {
    return '–';
  }
  const whole = Math.round(Math.abs(size));
  let value = whole < 1024 ? whole : whole + 0.99;
  let unit = 0;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  const scale = value < 10 ? 100 : 10;
  return `${size < 0 ? '−' : ''}${Math.floor(value * scale) / scale} ${UNITS[unit]}`;
}

const SIZE = /^\s*(\d+(?:\.\d+)?)\s*(b|s|([kmgtpe])i?b?)?\s*$/i;
const SECTOR = 512;
const PAGE = 4096;

/** Parses a size such as `10G`, `1.2 GiB` or `512 MB` by the rule of the server's `UnitFormat.parseSize`. */
export function parseBytes(text: string): number | null {
  const [, number, unit, prefix] = SIZE.exec(text) ?? [];
  const power = prefix ? 'kmgtpe'.indexOf(prefix.toLowerCase()) + 1 : 0;
  const exact = Number(number) * (unit?.toLowerCase() === 's' ? SECTOR : 1024 ** power);
  const size = power === 0 ? exact : power === 1 ? Math.ceil(exact) : Math.ceil(exact / PAGE) * PAGE;
  const needsUnit = !unit && size < 2 ** 16 && size % PAGE !== 0 && ![512, 1024, 2048].includes(size);
  return Number.isSafeInteger(size) && !needsUnit ? size : null;
}

/** Parses bytes per second: a size with or without `/s`, but not `100Mb/s`, which is in bits. */
export function parseRate(text: string): number | null {
  const size = text.trim().replace(/\/s$/, '');
  return /[KMGT]i?b$/.test(size) ? null : parseBytes(size);
}

/** Formats a percentage without rounding small values to 0% or nearly full ones to 100%. */
export function percent(part: number, whole: number): string {
  if (whole <= 0) {
    return '–';
  }
  const value = (100 * part) / whole;
  if (value > 0 && value < 1) {
    return '<1 %';
  }
  return `${value > 99 && value < 100 ? 99 : Math.round(value)} %`;
}

/** Formats a latency such as 250 µs, 1.5 ms or 12 s. */
export function latency(seconds: number | null | undefined): string {
  if (seconds === null || seconds === undefined) {
    return '–';
  }
  const [value, unit] =
    seconds === 0 || seconds >= 0.9995
      ? [seconds, 's']
      : seconds >= 0.0009995
        ? [seconds * 1e3, 'ms']
        : [seconds * 1e6, 'µs'];
  return `${Number(value.toPrecision(3))} ${unit}`;
}

/** Joins the words of a command, quoted for a shell where necessary. */
export function commandLine(words: string[]): string {
  return words.map((word) => (/^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`)).join(' ');
}

export function count(value: number, language: string): string {
  return new Intl.NumberFormat(language).format(value);
}

const STEPS: [Intl.RelativeTimeFormatUnit, number][] = [
  ['year', 31_557_600],
  ['month', 2_629_800],
  ['week', 604_800],
  ['day', 86_400],
  ['hour', 3_600],
  ['minute', 60],
];

/** 3 hours ago, in 5 days. */
export function ago(at: string | null | undefined, language: string, now = Date.now()): string {
  if (!at) {
    return '–';
  }
  const seconds = (Date.parse(at) - now) / 1000;
  const format = new Intl.RelativeTimeFormat(language, { numeric: 'auto' });
  for (const [unit, length] of STEPS) {
    if (Math.abs(seconds) >= length) {
      return format.format(Math.round(seconds / length), unit);
    }
  }
  return format.format(0, 'second');
}

/** Date and time to the minute; in the browser's zone unless another is given. */
export function moment(at: string | number, language: string, timeZone?: string): string {
  return new Intl.DateTimeFormat(language, {
    year: 'numeric',
    month: 'short',
    day: 'numeric',
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
    ...(timeZone ? { timeZone } : {}),
  }).format(new Date(at));
}

/** Formats the time of day to the minute. */
export function clock(at: string | number, language: string, timeZone?: string): string {
  return new Intl.DateTimeFormat(language, {
    hour: '2-digit',
    minute: '2-digit',
    hourCycle: 'h23',
    ...(timeZone ? { timeZone } : {}),
  }).format(new Date(at));
}

export function day(at: string | number, language: string, timeZone?: string): string {
  return new Intl.DateTimeFormat(language, {
    year: 'numeric',
    month: 'short',
    day: 'numeric',
    ...(timeZone ? { timeZone } : {}),
  }).format(new Date(at));
}
