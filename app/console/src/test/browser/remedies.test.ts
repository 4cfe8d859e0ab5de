import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect } from 'vitest';
import type { Alert, Remedy } from '../../main/web/api/model.ts';
import { addHost, api, directory } from './api.ts';
import { DESK, PHONE, Visit, test } from './visit.ts';

/** The alerts of the served pool, of the tests' `TroubledDriver` and of a policy whose hook has failed once. */

const unresolved = async (): Promise<Alert[]> =>
  (await api<Alert[]>('GET', '/alerts')).filter(({ state }) => state !== 'resolved');

const offers = async (): Promise<string[]> =>
  (await unresolved()).map(({ rule, system, remedies }) => `${rule} on ${system}: ${remedies[0]?.action}`).toSorted();

beforeAll(async () => {
  const ready = join(directory, 'database-is-ready');
  const policy = `
  - id: letters
    volumes: [{host: nas, name: letters}]
    schedule: 0 0 29 2 *
    before: [{command: [/usr/bin/test, -e, '${ready}']}]
`;
  const putBack = await addHost('nas', 'kind: troubled', policy);
  await api('POST', '/policies/letters/run');
  writeFileSync(ready, '');
  return putBack;
});

test('as long as alerts last, no page calls their subjects healthy', async ({ browser }) => {
  await expect
    .poll(offers)
    .toEqual([
      'FileSystemFull on nas: grow',
      'PoolDataFull on local: extend',
      'PoolDataFull on nas: delete',
      'PoolDataFull on nas: trim',
      'SnapshotRunFailed on nas: run',
    ]);
  expect((await unresolved()).flatMap(({ remedies }) => remedies.map(({ command }) => command))).toContainEqual(
    expect.stringContaining(`lumeo policy run letters --config ${directory}/lumeo.yaml`),
  );
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  for (const [address, name, state] of [
    ['/hosts', 'nas', 'Critical'],
    ['/policies', 'letters', 'Warning'],
    ['/volumes', 'letters', 'Critical'],
    ['/pools', 'nas:media', 'Warning'],
  ] as const) {
    await visit.go(address);
    await page.getByRole('row', { name: new RegExp(`^${state} ${name}`) }).waitFor();
  }
  await page.getByRole('row', { name: 'nas:media' }).locator('.bar.warning').waitFor();
  await visit.go('/volumes/nas/letters');
  await page.locator('.bar.critical').waitFor();

  await visit.go('/alerts');
  await visit.look(PHONE);
  expect(await visit.overhang()).toBe(0);
  await visit.look(DESK);
  await visit.end();
});

test('an alert is silenced for a while, with a reason, and told of again', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  const alert = (await unresolved()).find(({ system }) => system === 'local');
  const silence = page.locator(`[data-alert="${alert?.id}"]`).getByRole('button', { name: /^Silence: / });
  await visit.go('/alerts');
  await silence.click();
  await page.getByLabel('Reason').fill('a larger disk comes tomorrow');
  await visit.confirm('Silence');
  await page.getByText('· silenced').waitFor();
  await page.getByRole('button', { name: 'End silence: a larger disk comes tomorrow' }).click();
  await page.getByText('Nothing is silenced.').waitFor();
  await silence.waitFor();
  await visit.end();
});

/** Presses the button of a remedy, and agrees to its plan. */
async function apply(visit: Visit, alert: Alert, remedy: Remedy): Promise<void> {
  const dialog = visit.page.getByRole('dialog');
  const item = visit.page.locator(`[data-alert="${alert.id}"] .remedy`, { hasText: remedy.command });
  await item.getByRole('button').first().click();
  await dialog
    .getByText(remedy.action === 'run' ? 'Take a snapshot' : 'The exact commands')
    .first()
    .waitFor();
  if (remedy.action === 'delete') {
    await dialog.getByLabel('Type “junk” to confirm').fill('junk');
  }
  await visit.confirm((await dialog.locator('[type=submit]').textContent()) ?? '');
  await expect
    .poll(async () => (await unresolved()).flatMap(({ remedies }) => remedies.map(({ id }) => id)))
    .not.toContain(remedy.id);
}

/** One for each alert, and some more: an extension gives a fifth, and a forecast may ask for another. */
const MOST_REMEDIES = 9;

test('every alert of the demonstration data goes away by its own buttons', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const pressed: string[] = [];
  await visit.go('/alerts');
  for (let [alert] = await unresolved(); alert; [alert] = await unresolved()) {
    const [remedy] = alert.remedies;
    if (remedy) {
      expect(pressed.push(remedy.action), alert.problem.title).toBeLessThanOrEqual(MOST_REMEDIES);
      await apply(visit, alert, remedy);
    } else {
      // It loses its remedies a moment before it ends.
      const { id } = alert;
      await expect
        .poll(async () => (await unresolved()).find((each) => each.id === id && each.remedies.length === 0))
        .toBeUndefined();
    }
  }

  expect(new Set(pressed)).toEqual(new Set(['grow', 'extend', 'trim', 'delete', 'run']));
  await visit.page.getByText('No alerts').waitFor();
  expect(await api('GET', '/silences')).toEqual([]);
  await visit.go('/hosts');
  await expect.poll(() => visit.page.getByRole('cell', { name: 'Healthy' }).count()).toBe(2);
  await visit.end();
});

test('a channel and a growth rule are added and removed', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  await visit.go('/alerts');
  await page.getByRole('button', { name: 'Add channel' }).click();
  await page.getByLabel('Name', { exact: true }).fill('chat');
  await page.getByLabel('URL').fill('http://127.0.0.1:1/key');
  await page.getByLabel('Skip the test message').check();
  await visit.confirm('Create');
  await page.getByText('receives all alerts').waitFor();
  await page.getByRole('button', { name: 'Delete: chat' }).click();
  await visit.confirm('Delete');

  await visit.go('/volumes/nas/letters');
  await page.getByRole('button', { name: 'Set auto-extend' }).click();
  await page.getByLabel('Usage threshold').fill('99');
  await visit.confirm('Save');
  await page.getByText('by 20% when 99 % full').waitFor();
  await page.getByRole('button', { name: 'Turn off auto-extend' }).click();
  await expect.poll(() => api('GET', '/growth-rules')).toEqual([]);
  await visit.end();
});
