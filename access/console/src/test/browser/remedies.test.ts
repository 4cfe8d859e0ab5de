import { expect } from 'vitest';
import type { Alert } from '../../main/web/api/model.ts';
import { api } from './api.ts';
import { Visit, test } from './visit.ts';

/** It mends the alerts that the other files look at, so it runs last. */

const unresolved = async (): Promise<Alert[]> => (await api<Alert[]>('GET', '/alerts')).filter(({ state }) => state !== 'resolved');

/** Each remedy gives a fifth more: so many are enough to double a pool. */
const MOST_REMEDIES = 5;

test('every alert of the demonstration data goes away by its own buttons', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  await expect.poll(unresolved).toContainEqual(expect.objectContaining({ state: 'firing' }));

  // As long as they last, no page calls the pool healthy, and its bar has their colour.
  for (const address of ['/hosts', '/pools']) {
    await visit.go(address);
    await page.getByRole('cell', { name: /^(Warning|Critical)$/ }).waitFor();
  }
  await page.locator('.bar.warning, .bar.critical').waitFor();

  await visit.go('/alerts');
  for (let applied = 0; ; applied++) {
    const [alert] = await unresolved();
    if (!alert) {
      break;
    }
    expect(applied, alert.summary).toBeLessThan(MOST_REMEDIES);
    expect(alert.remedies, alert.summary).not.toEqual([]);
    const remedy = page.locator(`[data-alert="${alert.id}"] .remedy`).first();
    await remedy.getByText(alert.remedies[0]?.command ?? '').waitFor();
    await remedy.getByRole('button').first().click();
    await page.getByRole('dialog').getByText('The exact commands').waitFor();
    await visit.confirm((await page.locator('dialog [type=submit]').textContent()) ?? '');
    const offered = async (): Promise<string[]> => (await unresolved()).flatMap(({ remedies }) => remedies.map(({ id }) => id));
    await expect.poll(offered).not.toContain(alert.remedies[0]?.id);
  }

  await page.getByText('No alerts').waitFor();
  expect(await api('GET', '/silences')).toEqual([]);
  await visit.go('/pools');
  await page.getByRole('cell', { name: 'Healthy' }).waitFor();
  await visit.end();
});
