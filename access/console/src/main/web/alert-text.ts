import type { Alert } from './api/model.ts';
import { moment } from './format.ts';

/** A sentence begins with a capital, and some end in a command; what begins small is a command. */
const COMMAND = /^(.+: )?([a-z][\w-]* (?:(?!, ).)+)$/;

export function commandIn(step: string): { sentence: string; command: string } | null {
  const found = step.endsWith('.') ? null : COMMAND.exec(step);
  return found ? { sentence: found[1] ?? '', command: found[2] ?? '' } : null;
}

/** The advice without the commands of remedies, which stand beside their buttons. */
export function adviceOf({ next, remedies }: Alert): string[] {
  return next.filter((step) => !remedies.some(({ command }) => step === command));
}

/** The text with its times as the reader writes them. */
export function withLocalTimes(text: string, language: string): string {
  return text.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (at) => moment(at, language));
}
