import { setTimeout } from 'node:timers/promises';
import type { Configuration, Role } from '../../main/web/api/model.ts';
import { PASSWORD, api } from './api.ts';

/** People and a policy for the pool that `ConsoleInChromiumIT` has filled. Run once. */
export default async function prepare(): Promise<void> {
  for (const role of ['viewer', 'operator', 'administrator'] satisfies Role[]) {
    await api('POST', '/users', { name: role, role, password: PASSWORD });
  }
  // The policy must not run by itself during the tests, so it is in a zone where 3 o'clock is hours away.
  const zone = new Date().getUTCHours() < 4 ? 'America/New_York' : 'UTC';
  const more = `
monitors: {pollInterval: 5s, maxPollInterval: 5s}
policies:
  - id: daily
    title: Everything, once a day
    volumes: [{host: local, name: "*"}]
    schedule: 0 3 * * *
    zone: ${zone}
    retention: {hourly: 0, daily: 7, weekly: 4, monthly: 12}
`;
  const { text } = await api<Configuration>('GET', '/configuration');
  await api('PUT', '/configuration', { text: text + more, comment: 'take snapshots of everything' });
  while (
    (await api<unknown[]>('GET', '/forecasts')).length === 0 ||
    (await api<unknown[]>('GET', '/alerts')).length === 0
  ) {
    await setTimeout(200);
  }
}
