import type { Alert } from './api/model.ts';
import { moment } from './format.ts';
import type { Words } from './words/index.ts';

/** What a person is told of an alert. */
export interface AlertText {
  title: string;
  meaning: string;
  next: string[];
}

/** A sentence begins with a capital, and some end in a command; what begins small is a command. */
const COMMAND = /^(.+: )?([a-z][\w-]* (?:(?!, ).)+)$/;

export function commandIn(step: string): { sentence: string; command: string } | null {
  const found = step.endsWith('.') ? null : COMMAND.exec(step);
  return found ? { sentence: found[1] ?? '', command: found[2] ?? '' } : null;
}

const INSTANT = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;

/** In the reader's words, if there are any for its rule: the server says it in English. */
export function alertText(alert: Alert, t: Words, language: string): AlertText {
  const words = t.alertTexts[alert.rule];
  // The commands of remedies stand beside their buttons.
  const next = alert.next.filter((step) => !alert.remedies.some(({ command }) => step === command));
  if (!words) {
    const meaning = alert.detail.replaceAll(INSTANT, (at) => moment(at, language));
    return { title: alert.summary, meaning, next };
  }
  const gaps = gapsOf(alert, language);
  const fill = (text: string): string => text.replaceAll(/\{(\w+)\}/g, (_, name: string) => gaps[name] ?? '?');
  const [, because] = alert.detail.split(' Why: ');
  return {
    title: fill(words.title),
    meaning: fill(words.meaning) + (because ? t.alerts.because(because) : ''),
    next: next.flatMap((step) => commandIn(step)?.command.replace(/ # only looks$/, '') ?? []),
  };
}

function gapsOf({ labels, value }: Alert, language: string): Record<string, string> {
  const within = (name: string | undefined): string => [labels['vg'], name].filter(Boolean).join('/');
  return {
    ...labels,
    pool: within(labels['pool']),
    volume: within(labels['lv']),
    value: value === null ? '?' : String(value),
    share: value === null ? '?' : new Intl.NumberFormat(language, { style: 'percent', maximumFractionDigits: 1 }).format(value),
    time: value === null ? '?' : duration(value, language),
  };
}

const UNITS = [
  ['day', 86_400],
  ['hour', 3_600],
  ['minute', 60],
  ['second', 1],
] as const;

/** In the largest unit of which there are two or more. */
function duration(seconds: number, language: string): string {
  const [unit, length] = UNITS.find(([, each]) => seconds >= 2 * each) ?? (['millisecond', 0.001] as const);
  const format = new Intl.NumberFormat(language, { style: 'unit', unit, unitDisplay: 'long', maximumFractionDigits: 0 });
  return format.format(seconds / length);
}
