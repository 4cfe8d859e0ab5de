import { afterAll, beforeAll, expect, vi } from 'vitest';
import type { Configuration, System } from '../../main/web/api/model.ts';
import { api } from './api.ts';
import { Visit, test } from './visit.ts';

/** A kind of system that the console has never heard of: the tests' `FakeDriver`. */

let before = '';

beforeAll(async () => {
  before = (await api<Configuration>('GET', '/configuration')).text;
  const text = before.replace(/^hosts: \[/m, 'hosts: [{name: rack, kind: fake}, ');
  await api('PUT', '/configuration', { text, comment: 'the rack' });
  await vi.waitFor(
    async () => {
      const systems = await api<System[]>('GET', '/systems');
      expect(systems.find(({ name }) => name === 'rack')?.state).toBe('ok');
    },
    { timeout: 120_000, interval: 200 },
  );
});

afterAll(async () => {
  await api('PUT', '/configuration', { text: before, comment: 'without the rack' });
});

test('a third kind of system shows its own word, takes a snapshot and offers no rollback or trim', async ({ browser }) => {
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
