import type { Alert, RemedyStep } from './api/model.ts';
import { moment } from './format.ts';

/** Returns the advice without the remedy commands, which are shown next to their buttons. */
export function adviceOf({ problem, remedies }: Alert): RemedyStep[] {
  return problem.remedies.filter((step) => !remedies.some(({ command }) => step.command === command));
}

/** Formats the timestamps in a text for the user's locale. */
export function withLocalTimes(text: string, language: string): string {
  return text.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (at) => moment(at, language));
}
