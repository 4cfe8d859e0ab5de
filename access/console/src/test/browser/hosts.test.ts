import { afterAll, beforeAll, expect, vi } from 'vitest';
import type { Configuration, HostVolume, System, TrashItem } from '../../main/web/api/model.ts';
import { api } from './api.ts';
import { PHONE, Visit, test } from './visit.ts';

/** What is looked after and served by nobody here, changed as the pool of the server is. */

/** A folder with an empty pool. */
const archive = process.env['LUMEO_ARCHIVE'] ?? '';

let before = '';

beforeAll(async () => {
  before = (await api<Configuration>('GET', '/configuration')).text;
  const one = `{name: archive, kind: pool, folder: '${archive}'}`;
  const text = before.replace(/^hosts: \[/m, `hosts: [${one}, `);
  await api('PUT', '/configuration', { text, comment: 'the archive' });
  await vi.waitFor(
    async () => {
      const systems = await api<System[]>('GET', '/systems');
      expect(systems.find(({ name }) => name === 'archive')?.state).toBe('ok');
    },
    { timeout: 120_000, interval: 200 },
  );
});

afterAll(async () => {
  await api('PUT', '/configuration', { text: before, comment: 'without the archive' });
});

const volumes = async (): Promise<string[]> =>
  (await api<HostVolume[]>('GET', '/systems/archive/volumes')).map(({ name }) => name);

/** A dialog closes when its task has begun. A plan that is made before that has ended is out of date, and is refused. */
async function tasksEnded(): Promise<void> {
  await expect.poll(async () => (await api<{ state: string }[]>('GET', '/tasks')).map(({ state }) => state)).not.toContain('running');
}

test('a volume of a host is made, snapshotted, rolled back, removed and put back', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  const dialog = page.getByRole('dialog');
  await visit.go('/volumes');
  await page.getByRole('button', { name: 'New volume on archive' }).click();
  await dialog.getByLabel('Name', { exact: true }).fill('papers');
  await dialog.getByLabel('Size').fill('100 MiB');
  await dialog.getByText('The exact commands').click();
  await dialog.getByText('lumeo volume create papers').waitFor();
  await dialog.getByRole('button', { name: 'Create', exact: true }).click();
  await dialog.waitFor({ state: 'detached' });
  await tasksEnded();
  await page.getByRole('link', { name: 'pool/papers' }).click();

  await page.getByRole('button', { name: 'Take snapshot' }).click();
  await dialog.getByLabel('Name', { exact: true }).fill('papers-monday');
  await dialog.getByRole('button', { name: 'Take snapshot' }).click();
  await dialog.waitFor({ state: 'detached' });
  await tasksEnded();

  await page.getByRole('button', { name: 'Roll back' }).click();
  await dialog.getByText(/becomes what pool\/papers-monday is; what it holds now is kept in the snapshot/).waitFor();
  const doIt = dialog.getByRole('button', { name: 'Roll back' });
  expect(await doIt.isDisabled()).toBe(true);
  await dialog.getByLabel('Type “papers” to go on').fill('papers');
  await doIt.click();
  await dialog.waitFor({ state: 'detached' });
  await tasksEnded();

  await page.getByRole('button', { name: 'Remove' }).click();
  await dialog.getByText('pool/papers goes into the trash and nobody can use it there').waitFor();
  expect(await visit.barriers()).toEqual([]);
  await dialog.getByLabel('Type “papers” to go on').fill('papers');
  await dialog.getByRole('button', { name: 'Remove' }).click();
  await page.getByRole('heading', { level: 1, name: 'archive' }).waitFor();
  await expect.poll(async () => (await api<TrashItem[]>('GET', '/systems/archive/trash')).map(({ was }) => was)).toEqual(['papers']);
  await tasksEnded();

  await page.getByRole('button', { name: 'Put back: papers' }).click();
  await dialog.getByRole('button', { name: 'Put back' }).click();
  await dialog.waitFor({ state: 'detached' });
  await tasksEnded();
  await expect.poll(volumes).toContain('papers');
  await visit.end();
});

test('what is not possible says why, and nothing is done', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  await visit.go('/hosts/archive');
  await page.getByRole('button', { name: 'New volume on archive' }).click();
  await page.getByRole('dialog').getByLabel('Name', { exact: true }).fill('papers');
  await page.getByRole('dialog').getByRole('alert').waitFor();
  visit.forgive(/4\d\d \(/);
  expect(await page.getByRole('dialog').getByRole('button', { name: 'Create', exact: true }).isDisabled()).toBe(true);
  await visit.end();
});

test('the pages of a host can be read by everybody, on a phone too', async ({ browser }) => {
  const [volume] = await api<HostVolume[]>('GET', '/systems/archive/volumes');
  const visit = await Visit.signedIn(browser, 'administrator', PHONE);
  for (const address of ['/hosts/archive', `/hosts/archive/volumes/${volume?.uuid}`, '/pools/archive/pool']) {
    await visit.go(address);
    expect(await visit.page.locator('main .failure').allTextContents(), address).toEqual([]);
    expect(await visit.overhang(), `${address} is wider than its window`).toBe(0);
    expect(await visit.barriers(), address).toEqual([]);
  }
  await visit.end();
});
