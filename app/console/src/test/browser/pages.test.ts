import { mkdirSync } from 'node:fs';
import type { Page } from 'playwright-core';
import type axe from 'axe-core';
import { expect } from 'vitest';
import type { Volume } from '../../main/web/api/model.ts';
import { LOCAL, api, createVolume, directory } from './api.ts';
import type { Look } from './visit.ts';
import { DESK, NIGHT, PAGES, PHONE, Visit, test } from './visit.ts';

/** Every page there is, as it looks: by day and by night, at a desk and on a phone. */

/** Where the manual's pictures go, when they are to be made anew. */
const pictures = process.env['LUMEO_PICTURES'];
const PICTURED = new Set(['overview', 'volume', 'snapshots', 'pool', 'policy']);

/** At night a page has other colors, and nothing else; on a phone it has the same. Contrast is the slowest rule. */
const LOOKS: { where: string; look: Look; rules: axe.RunOptions }[] = [
  { where: 'at a desk', look: DESK, rules: {} },
  { where: 'at night', look: NIGHT, rules: { runOnly: ['color-contrast'] } },
  { where: 'on a phone', look: PHONE, rules: { rules: { 'color-contrast': { enabled: false } } } },
];

test('every page can be read and used by everybody', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  for (const [name, address] of Object.entries(PAGES)) {
    await visit.go(address);
    if (name !== 'configuration') {
      expect(await visit.page.locator('body').innerText(), `${name} shows the pool's stored name`).not.toMatch(
        /\blocal\b/,
      );
    }
    for (const { where, look, rules } of LOOKS) {
      await visit.look(look);
      expect(await visit.page.locator('main .failure').allTextContents(), `${name} ${where}`).toEqual([]);
      expect(await visit.overhang(), `${name} is wider than its window ${where}`).toBe(0);
      expect(await visit.barriers(rules), `${name} ${where}`).toEqual([]);
      if (pictures && (look === DESK ? PICTURED.has(name) : name === 'overview')) {
        mkdirSync(pictures, { recursive: true });
        const suffix = look === DESK ? '' : look === NIGHT ? '-dark' : '-phone';
        await visit.photograph(`${pictures}/${name}${suffix}.png`);
      }
    }
    await visit.look(DESK);
  }
  await visit.end();
});

test('the overview says what will be full first, and when', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer');
  const first = visit.page.getByRole('region', { name: 'First to be full' });
  await first.getByText(/^[A-Z][a-z]{2} \d+, \d{4} to [A-Z][a-z]{2} \d+, \d{4} · data$/).waitFor();
  await first.getByRole('img', { name: /: between .* on / }).waitFor();
  await first.getByRole('link', { name: 'Show space usage' }).click();
  await visit.page.getByRole('region', { name: 'Largest volumes' }).waitFor();
  await visit.end();
});

test('without a forecast, the overview does not reassure about a pool that is nearly full', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer');
  const overview = await api<object>('GET', '/overview');
  await visit.page.route('**/api/v1/overview', (route) => route.fulfill({ json: { ...overview, earliestFull: null } }));
  await visit.page.goto('/');
  await visit.page
    .getByRole('region', { name: 'Action required' })
    .getByText(/% full/)
    .first()
    .waitFor();
  const first = visit.page.getByRole('region', { name: 'First to be full' });
  await first.getByText('No date is forecast').waitFor();
  expect(await first.innerText()).not.toMatch(/nothing|filling up/i);
  await visit.end();
});

/** Commands, and what the demonstration data say in their own words. */
const WRITTEN = /'[^']*lumeo [^']*'|Everything, once a day|take snapshots of everything/g;

/** The texts with three English words in a row, except server text that is marked as English. */
async function englishIn(page: Page): Promise<string[]> {
  const texts = await page
    .locator('body *:not(code, noscript, [translate=no], [lang=en])')
    .evaluateAll((all) => all.flatMap((each) => [...each.childNodes].map((node) => node.nodeValue ?? '')));
  return texts.filter((text) => /\b[a-z]+ [a-z]+ [a-z]+\b/i.test(text.replaceAll(WRITTEN, '')));
}

test('the console speaks Chinese to those who do', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator', DESK, 'zh-CN');
  expect(await visit.page.locator('html').getAttribute('lang')).toBe('zh-CN');
  await visit.go('/volumes');
  expect(await visit.page.locator('h1').textContent()).toBe('卷');
  await visit.go('/audit');
  expect(await visit.page.locator('.result.done').first().textContent()).toBe('完成');
  await visit.go('/alerts');
  await visit.page.getByText(`${directory} 上的`).first().waitFor();
  await visit.page
    .getByRole('button', { name: /^扩容到/ })
    .first()
    .click();
  await visit.page.getByRole('dialog').getByText('此后存储池无法再缩小').waitFor();
  expect(await englishIn(visit.page)).toEqual([]);
  await visit.page.getByRole('button', { name: '取消' }).click();

  await visit.go('/volumes');
  await visit.page.getByRole('button', { name: '新建卷' }).click();
  await visit.page.getByLabel('名称').fill('db');
  await visit.page.getByRole('dialog').getByText('名称已存在').waitFor();
  expect(await visit.page.getByRole('button', { name: '创建', exact: true }).isDisabled()).toBe(true);
  await visit.page.getByRole('dialog').getByText('卷“db”已存在；请换一个名称').waitFor();
  visit.forgive(/409 \(/);
  await visit.page.getByRole('button', { name: '取消' }).click();

  for (const address of ['/', '/alerts', '/pools/local/pool', '/hosts/local', '/policies/daily', '/audit']) {
    await visit.go(address);
    expect(await englishIn(visit.page), address).toEqual([]);
  }

  await visit.go('/policies/daily');
  await visit.page.locator('.day.kept').first().click();
  await visit.page.locator('.kept-of-day').getByText('最新的快照').first().waitFor();

  await visit.go('/volumes');
  await visit.page.getByLabel('语言').selectOption('en');
  expect(await visit.page.locator('h1').textContent()).toBe('Volumes');
  await visit.end();
});

test('ten thousand volumes are a table that stays quick', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { poolUuid, space } = await api<Volume>('GET', `${LOCAL}/volumes/db`);
  const shown = {
    pool: 'pool',
    poolUuid,
    status: 'ok',
    sizeBytes: 2 ** 30,
    space,
    storeSizeBytes: null,
    fileSystemUsedBytes: null,
  } as const;
  const volumes = Array.from({ length: 10_000 }, (_, number): Partial<Volume> => ({
    ...shown,
    name: `machine-${String(number).padStart(5, '0')}`,
    path: `pool/machine-${String(number).padStart(5, '0')}`,
    tags: number % 2 ? ['odd'] : [],
    uuid: String(number),
  }));
  await visit.page.route(`**${LOCAL}/volumes`, (route) => route.fulfill({ json: volumes }));
  await visit.page.goto('/volumes');
  const rows = visit.page.locator('.table').first().locator('tbody tr');
  await visit.page.getByRole('link', { name: 'machine-00000' }).waitFor();
  expect(await rows.count()).toBeLessThan(100);
  await visit.page.keyboard.press('Tab'); // past the menu
  await visit.page.keyboard.press('Enter');
  expect(await visit.page.evaluate(() => document.activeElement?.id)).toBe('page');
  await visit.page.getByRole('link', { name: 'machine-00000' }).focus();
  await visit.page.keyboard.press('ArrowDown');
  expect(await visit.page.evaluate(() => document.activeElement?.textContent)).toBe('machine-00001');

  await visit.page
    .locator('.table')
    .first()
    .evaluate((table) => table.scrollTo(0, table.scrollHeight));
  await visit.page.getByRole('link', { name: 'machine-09999' }).waitFor();
  expect(await rows.count()).toBeLessThan(100);

  await visit.page.getByRole('searchbox').fill('odd machine-0999');
  await visit.page.getByText('5 of 10,000').waitFor();
  await visit.end();
});

test('on a phone the state comes first, and a long name leaves room for the numbers', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer', PHONE);
  const name = 'n'.repeat(127);
  await createVolume(name, 2 ** 30);
  await visit.go('/volumes');
  expect(await visit.page.getByRole('row', { name }).getByRole('cell').first().textContent()).toBe('Healthy');
  const size = await visit.page.getByRole('row', { name }).getByRole('cell').last().boundingBox();
  expect((size?.x ?? Infinity) + (size?.width ?? 0)).toBeLessThanOrEqual(PHONE.width);
  await api('DELETE', `${LOCAL}/volumes/${name}?now=true`);
  await visit.end();
});

test('a first visit leads to a volume, a snapshot and a user', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  const systems = await api<object[]>('GET', '/systems');
  await page.route('**/api/v1/systems', (route) =>
    route.fulfill({ json: systems.map((each) => ({ ...each, volumes: 0, snapshots: 0 })) }),
  );
  await page.route('**/api/v1/users', (route) => route.fulfill({ json: [] }));
  await page.goto('/');
  const buttons = page.getByRole('region', { name: 'First steps' }).getByRole('button');
  await expect.poll(async () => buttons.allTextContents()).toEqual(['New volume', 'Take snapshot', 'New user']);
  await buttons.last().click();
  expect(await page.getByLabel('Role').inputValue()).toBe('administrator');
  await visit.end();
});

test('a page that does not exist, and one that fails, say so', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer');
  await visit.go('/nowhere');
  expect(await visit.page.locator('main').textContent()).toContain('There is nothing at /nowhere');

  // What the server sends is not what the page expects: the page says that it failed, the rest goes on.
  await visit.page.route('**/api/v1/tasks', (route) => route.fulfill({ json: { not: 'a list' } }));
  await visit.page.goto('/tasks');
  await visit.page.locator('main').getByText('Unexpected error on this page').waitFor();
  await visit.page.getByRole('link', { name: 'Volumes', exact: true }).click();
  await visit.page.getByRole('heading', { level: 1, name: 'Volumes' }).waitFor();

  // What is empty says what to do next.
  await visit.page.route(`**${LOCAL}/volumes`, (route) => route.fulfill({ json: [] }));
  await visit.page.goto('/volumes');
  await visit.page.getByText('No volumes yet').waitFor();

  // Nor is a page empty when what it rests on cannot be had.
  await visit.page.route('**/api/v1/systems', (route) =>
    route.fulfill({ status: 500, json: { title: 'Damaged', detail: 'no pool' } }),
  );
  await visit.page.goto('/volumes');
  await visit.page.locator('main').getByText('no pool').first().waitFor();
  await visit.page.context().close();
});
