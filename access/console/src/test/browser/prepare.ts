import type { Configuration, Role } from '../../main/web/api/model.ts';
import { LOCAL, PASSWORD, api, createVolume, nbd } from './api.ts';

/**
 * A small estate for the visitors: people, volumes that hold something, a family, a policy, and with them a pool of 760
 * MiB that is full enough for an alert. Run once.
 */
export default async function prepare(): Promise<void> {
  for (const role of ['viewer', 'operator', 'administrator'] satisfies Role[]) {
    await api('POST', '/users', { name: role, role, password: PASSWORD });
  }
  for (const [name, sizeBytes] of [['db', 200], ['mail', 80], ['builds', 40], ['wiki', 20]] as const) {
    await createVolume(name, sizeBytes * 2 ** 30, ['production']);
  }
  await write('db', 0, 300);
  await write('mail', 0, 120);
  await write('builds', 0, 60);
  await api('POST', `${LOCAL}/snapshots`, { name: 'db-monday', origin: 'db' });
  await write('db', 40, 90);
  await api('POST', `${LOCAL}/snapshots`, [
    { name: 'db-tuesday', origin: 'db' },
    { name: 'mail-tuesday', origin: 'mail' },
  ]);
  await write('db', 100, 50);
  await api('POST', `${LOCAL}/volumes`, { name: 'db-trial', origin: 'db-monday' });
  await write('db-trial', 0, 20);
  await api('POST', `${LOCAL}/snapshots`, { name: 'db-trial-done', origin: 'db-trial' });

  // The data of a month are written in seconds. That is no runaway writer, and its alert would end only with time.
  const { text } = await api<Configuration>('GET', '/configuration');
  const more = `
alerts: {rules: {pool-filling-fast: {enabled: false}}}
monitors: {pollInterval: 5s, slowestPoll: 5s}
policies:
  - id: daily
    title: Everything, once a day
    volumes: [{name: "*"}]
    schedule: 0 3 * * *
    retention: {hourly: 0, daily: 7, weekly: 4, monthly: 12}
`;
  await api('PUT', '/configuration', { text: text + more, comment: 'take snapshots of everything' });
}

/** Writes over NBD, as whoever uses the volume does; both in MiB. */
async function write(volume: string, from: number, length: number): Promise<void> {
  await nbd(volume, `write -P 7 ${from}M ${length}M`);
}
