import type { Alert, RemedyStep } from './api/model.ts';
import { moment } from './format.ts';

/** The advice without the commands of remedies, which stand beside their buttons. */
export function adviceOf({ problem, remedies }: Alert): RemedyStep[] {
  return problem.remedies.filter((step) => !remedies.some(({ command }) => step.command === command));
}

/** The text with its times as the reader writes them. */
export function withLocalTimes(text: string, language: string): string {
  return text.replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, (at) => moment(at, language));
}
