import type { Alert, Status } from './api/model.ts';

/** Returns the severity of the worst alert, ignoring notes. */
export function statusOf(alerts: Pick<Alert, 'severity'>[]): Status {
  return (['critical', 'warning'] as const).find((level) => alerts.some(({ severity }) => severity === level)) ?? 'ok';
}
