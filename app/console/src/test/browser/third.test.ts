import { beforeAll, expect } from 'vitest';
import type { Migration, Task } from '../../main/web/api/model.ts';
import { addHost, api } from './api.ts';
import { Visit, test } from './visit.ts';

/** A kind of system that the console has never heard of: the tests' `FakeDriver`. */

beforeAll(() => addHost('rack', 'kind: fake'));

test('a third kind of system shows its own word, takes a snapshot and offers no rollback or trim', async ({
  browser,
}) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;

  await visit.go('/pools/rack/upper');
  await page.getByText('shelf', { exact: true }).first().waitFor();

  await visit.go('/volumes/rack/books');
  await page.getByRole('heading', { level: 1, name: 'books' }).waitFor();
  await page.getByRole('button', { name: 'Take snapshot', exact: true }).click();
  await page.getByRole('dialog').getByLabel('Name').fill('monday');
  await visit.confirm('Take snapshot');
  await page.getByRole('link', { name: /^monday/ }).waitFor();

  expect(await page.getByRole('button', { name: /^(Roll back|Trim)$/ }).count()).toBe(0);
  await visit.end();
});

test('a migration that is given up says what stays behind', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  const { id } = await api<Migration>('POST', '/migrations', {
    system: 'rack',
    volume: 'books',
    to: 'rack',
    pool: 'lower',
  });
  // As after a finish that was killed when the new volume had its name.
  const late = { migration: id, notes: ['it has moved to lower/books on rack'] };
  await page.route('**/api/v1/tasks/*', async (route) => {
    const task = (await (await route.fetch()).json()) as Task;
    await route.fulfill({ json: task.state === 'done' ? { ...task, result: late } : task });
  });

  await visit.go('/volumes/rack/books');
  await page.getByRole('button', { name: 'Abort the migration' }).click();
  await visit.confirm('Abort the migration');
  const told = page.getByRole('status').getByText('it has moved to lower/books on rack');
  await told.waitFor();
  await page.getByRole('status').getByRole('button', { name: 'Close' }).click();
  await told.waitFor({ state: 'detached' });
  await visit.end();
});

test('a volume moves to another shelf, and its page shows the new address', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;

  await visit.go('/volumes/rack/books');
  await page.getByRole('button', { name: 'Move', exact: true }).click();
  await page.getByRole('dialog').getByLabel('Target pool').selectOption({ label: 'rack:lower' });
  await visit.change(page.getByRole('dialog').getByRole('button', { name: 'Start moving' }));
  await page.getByRole('heading', { name: 'Moving to rack:lower/books' }).waitFor();

  await page.getByRole('button', { name: 'Finish moving' }).click();
  await visit.confirm('Finish moving');
  await page.getByText('rack:lower/books', { exact: true }).waitFor();
  await page.getByRole('link', { name: 'Show the new volume' }).click();
  await page.getByRole('link', { name: 'rack:lower', exact: true }).waitFor();
  await visit.end();
});

test('a replica is promoted on the page of its pool, and fails back', async ({ browser }) => {
  const removeAnnex = await addHost('annex', 'kind: fake');
  await api('POST', '/systems/rack/volumes', { name: 'atlas', pool: 'upper', sizeBytes: 1 << 20 });
  await api('POST', '/systems/rack/snapshots', { name: 'first', origin: 'atlas', readOnly: true });
  await api('POST', '/systems/rack/snapshots/atlas@first/copy', { system: 'annex', pool: 'lower' });
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;

  await visit.go('/pools/annex/lower');
  await page.getByRole('button', { name: /^Promote:/ }).click();
  await visit.confirm('Promote');
  await page.getByRole('row', { name: /rack/ }).getByRole('link', { name: 'atlas', exact: true }).click();

  const failBack = page.getByRole('button', { name: 'Fail back', exact: true });
  await failBack.click();
  await page.getByRole('dialog').getByLabel('System of the original').selectOption('rack');
  await page.getByRole('dialog').getByLabel('Pool').selectOption({ label: 'upper' });
  await visit.confirm('Fail back');
  await page.getByRole('heading', { level: 1, name: /^atlas-failed-back-/ }).waitFor();
  await failBack.waitFor({ state: 'detached' });
  await visit.end();
  await removeAnnex();
});
