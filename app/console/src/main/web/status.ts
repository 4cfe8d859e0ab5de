import type { Alert, Status } from './api/model.ts';

/** As bad as the worst of some alerts. Notes do not count. */
export function statusOf(alerts: Pick<Alert, 'severity'>[]): Status {
  return (['critical', 'warning'] as const).find((level) => alerts.some(({ severity }) => severity === level)) ?? 'ok';
}
