import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Locator } from 'playwright-core';
import { beforeAll, expect } from 'vitest';
import type { Cluster, TierReport } from '../../../main/web/api/cluster.ts';
import type { Pool, Role, System } from '../../../main/web/api/model.ts';
import { percent } from '../../../main/web/format.ts';
import { PASSWORD, api } from '../api.ts';
import { DESK, NIGHT, PHONE, Visit, test } from '../visit.ts';

/** The real cluster of `ClusterInChromiumIT`: it has the thick volume `db` of 1 GiB and files in `example.org`, and `datanode-3` has been stopped. */

const name = process.env['LUMEO_CLUSTER'] ?? '';
const pictures = process.env['LUMEO_PICTURES'];

beforeAll(async () => {
  for (const role of ['viewer', 'administrator'] satisfies Role[]) {
    await api('POST', '/users', { name: role, role, password: PASSWORD });
  }
});

test('the page tells of a stopped datanode, and its button begins and ends maintenance', async ({ browser }) => {
  await expect
    .poll(async () => (await api<System[]>('GET', '/systems')).find((each) => each.name === name)?.volumes)
    .toBe(1);
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  const node = page.getByRole('listitem', { name: 'datanode-3' });
  const mode = async (): Promise<unknown> =>
    (await api<Cluster>('GET', `/systems/${name}/cluster`)).nodes.find((each) => each.name === 'datanode-3')?.mode;

  await page.getByRole('link', { name: `Cluster: ${name}` }).click();
  await page.getByText(`A cluster node is down: datanode-3 on ${name}`).first().waitFor();
  await node.getByText('Down', { exact: true }).waitFor();
  expect(await visit.barriers()).toEqual([]);
  if (pictures) {
    await visit.photograph(join(pictures, 'cluster.png'));
  }

  await node.getByRole('button', { name: 'Maintenance' }).click();
  await node.getByText('in maintenance').waitFor();
  expect(await mode()).toBe('maintenance');
  await node.getByRole('button', { name: 'Resume' }).click();
  await node.getByRole('button', { name: 'Maintenance' }).waitFor();
  expect(await mode()).toBe('in-service');

  await node.getByRole('button', { name: 'Remove' }).click();
  expect(await page.getByRole('dialog').getByRole('button', { name: 'Remove' }).isDisabled()).toBe(true);
  await page.keyboard.press('Escape');

  await page.getByRole('button', { name: 'Repair speed' }).click();
  await page.getByRole('dialog').getByRole('textbox').fill('50 MiB');
  await visit.confirm('Save');
  await page.getByText('50 MiB/s').waitFor();
  await visit.end();
});

test('datanodes stand in their zones, and what is being healed is listed', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer', DESK);
  const { page } = visit;
  // A real copy is over too soon to be looked at, so one is put into the real answer.
  const real = await api<Cluster>('GET', `/systems/${name}/cluster`);
  const copies = [{ pid: 7, target: 'datanode-2', purpose: 'repair', copiedBytes: 1024, remainingBytes: 3072 }];
  await page.route(`**/api/v1/systems/${name}/cluster`, (route) =>
    route.fulfill({ json: { ...real, healing: { ...real.healing, degraded: 987, copies } } }),
  );

  await visit.go(`/clusters/${name}`);
  for (const number of ['1', '2', '3']) {
    const zone = page.getByRole('region', { name: `Datanodes in zone-${number}` });
    await zone.getByRole('listitem', { name: `datanode-${number}` }).waitFor();
    expect(await zone.getByRole('listitem', { name: 'datanode-' }).count()).toBe(1);
  }
  const healing = page.getByRole('region', { name: 'Data health' });
  expect(await healing.textContent()).toContain('Degraded987');
  expect(
    await healing.getByRole('progressbar', { name: 'Extent 7 to datanode-2, 3 KiB to go' }).getAttribute('value'),
  ).toBe('1024');
  await visit.end();
});

test('a performance tier shows its space, its disks and the share of each volume', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer', DESK);
  const { page } = visit;
  const cluster = await api<Cluster>('GET', `/systems/${name}/cluster`);
  const report = await api<TierReport>('GET', `/systems/${name}/cluster/tiers`);
  const performanceTier = {
    validBytes: 8 << 20,
    thinUsedBytes: 3 << 20,
    thickUsedBytes: 1 << 20,
    thickReservedBytes: 2 << 20,
  };
  for (const node of [...cluster.nodes, ...report.datanodes].filter((each) => each.name === 'datanode-1')) {
    Object.assign(node, { performanceTier, throttled: true });
    node.disks.push({ name: 'ssd', performance: true, capacityBytes: 8 << 20, usedBytes: 4 << 20, failure: null });
  }
  report.volumes.push({ uuid: 'u', name: 'db', pinned: false, performanceBytes: 3 << 20, totalBytes: 12 << 20 });
  await page.route(`**/api/v1/systems/${name}/cluster`, (route) => route.fulfill({ json: cluster }));
  await page.route(`**/api/v1/systems/${name}/cluster/tiers`, (route) => route.fulfill({ json: report }));

  await visit.go(`/clusters/${name}`);
  const tier = page.getByRole('region', { name: 'Performance tier' }).first();
  expect(await tier.getByRole('row', { name: 'datanode-1' }).textContent()).toMatch(/8 MiB.*3 MiB.*1 MiB.*2 MiB/);
  expect(await tier.getByRole('row', { name: 'db' }).textContent()).toMatch(/3 MiB.*25/);
  expect(await page.getByRole('listitem', { name: 'datanode-1' }).textContent()).toMatch(
    /Throttled.*Capacity tier.*ssd.*Performance tier/,
  );
  expect(await visit.barriers()).toEqual([]);
  await visit.end();
});

test('the page is as bad as its worst alert, also when the masters see nothing wrong', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer', DESK);
  const { page } = visit;
  const real = await api<Cluster>('GET', `/systems/${name}/cluster`);
  const space = { ...real.space, allocatedBytes: real.space.validBytes };
  const nodes = real.nodes.map((node) => ({ ...node, state: 'up', space: node.space && space }));
  const alert = {
    state: 'firing' as const,
    status: 'warning' as const,
    system: name,
    subject: null,
    detail: '',
    remedies: [],
    silencedBy: null,
    value: 1,
    labels: {},
  };
  const problem = { code: 'unknown', arguments: {}, detail: '', remedies: [] };
  const since = new Date().toISOString();
  const alerts = [
    {
      ...alert,
      since,
      id: '1',
      rule: 'PoolDataFull',
      severity: 'critical',
      object: 'pool',
      problem: { ...problem, title: 'The pool is full' },
    },
    {
      ...alert,
      since,
      id: '2',
      rule: 'DiskFailed',
      severity: 'warning',
      object: 'datanode-1/disk-1',
      problem: { ...problem, title: 'A disk has failed' },
    },
  ];
  await page.route(`**/api/v1/systems/${name}/cluster`, (route) =>
    route.fulfill({
      json: {
        ...real,
        problems: [],
        health: 'ok',
        stale: false,
        poolSpace: { ...real.poolSpace, freeBytes: 0, fullRatio: 1 },
        space,
        nodes,
      },
    }),
  );
  await page.route('**/api/v1/alerts', (route) => route.fulfill({ json: alerts }));

  // Loaded anew, since the console keeps the alerts that it has read.
  await page.goto(`/clusters/${name}`);
  const needs = page.getByRole('region', { name: 'Action required' });
  await needs.getByText('The pool is full').waitFor();
  expect(await needs.locator('.state.good').count()).toBe(0);
  await page.getByRole('region', { name: 'Capacity' }).locator('.bar.critical').waitFor();
  const node = page.getByRole('listitem', { name: 'datanode-1' });
  await node.locator('.state.warning').waitFor();
  await node.locator('.bar.critical').waitFor();
  await visit.end();
});

test('a volume says what it costs, and its dialog what deleting it would free', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator', DESK);
  const { page } = visit;

  await visit.go('/volumes');
  await page.getByRole('link', { name: /db$/ }).click();
  await page
    .getByRole('region', { name: 'Space', exact: true })
    .getByText('0 B used and 1 GiB reserved · size 1 GiB')
    .waitFor();
  await page.getByText('Deleting it permanently would free 1 GiB').waitFor();
  await page.getByRole('region', { name: 'Raw space usage' }).getByText('3 GiB over all replicas').waitFor();
  await page.getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByRole('dialog').getByText('−3 GiB', { exact: true }).waitFor();
  await visit.end();
});

test('a viewer reads the masters in Chinese on a phone, and has no button', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer', { ...PHONE, light: NIGHT.light }, 'zh-CN');

  // As in the minutes before the alert fires.
  await visit.page.route('**/api/v1/alerts', (route) => route.fulfill({ json: [] }));
  await visit.page.goto(`/clusters/${name}`);
  await visit.page.getByText('数据节点 datanode-3 已宕机；请启动它，或将其移除').waitFor();
  expect(await visit.page.locator('main button:not(.command button, .io-period)').count()).toBe(0);
  expect(await visit.overhang()).toBe(0);
  await visit.end();
});

test('the overview tells of the stopped datanode, and usable space leaves it out', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer', DESK);
  await visit.page.getByRole('region', { name: 'Action required' }).getByText('datanode-3').first().waitFor();
  await visit.go(`/clusters/${name}`);
  const needs = visit.page.getByRole('region', { name: 'Action required' });
  await needs.locator('.needs').getByText('datanode-3').first().waitFor();
  expect(await needs.locator('.failure').getByText('datanode-3 is down').count(), 'the alert is not repeated').toBe(0);
  // Less if this machine's disk is smaller than a datanode's capacity.
  const size = /free of ([\d.]+) GiB/;
  expect(Number(size.exec(await visit.page.getByText(size).innerText())?.[1])).toBeLessThanOrEqual(25.6);
  await visit.end();
});

test('the list of pools, the pool and the cluster say alike how full it is', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer', DESK);
  const read = async (address: string, place: Locator): Promise<string | undefined> => {
    await visit.go(address);
    return /<?\d+ %/.exec(await place.innerText())?.[0];
  };
  const figure = visit.page.getByRole('region', { name: 'Capacity' }).locator('.figure');
  const row = visit.page.getByRole('row', { name }).locator('.usage').first();

  await expect
    .poll(async () => {
      const [pool] = await api<Pool[]>('GET', `/systems/${name}/pools`);
      const shown = [
        await read('/pools', row),
        await read(`/pools/${name}/pool`, figure),
        await read(`/clusters/${name}`, figure),
      ];
      return shown.filter((each) => each !== percent(pool?.space.fullRatio ?? NaN, 1));
    })
    .toEqual([]);
  await visit.end();
});

test('a viewer browses files in Chinese on a phone, and sees no keys', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'viewer', PHONE, 'zh-CN');
  const { page } = visit;

  await visit.go(`/clusters/${name}/buckets`);
  await page.getByRole('link', { name: 'example.org' }).click();
  await page.getByText('notes 1.txt').waitFor();
  expect(await page.locator('main button, main a[download]').count()).toBe(0);
  expect(await visit.overhang()).toBe(0);
  await page.getByRole('link', { name: '访问密钥' }).click();
  await page.locator('.empty').getByText('管理员').waitFor();
  await visit.end();
});

test('an administrator manages buckets, files and access keys', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator', DESK);
  const { page } = visit;
  const create = async (button: string, called: string): Promise<void> => {
    await page.getByRole('button', { name: button }).click();
    await page.getByRole('dialog').getByLabel('Name').fill(called);
    await visit.confirm('Create');
  };
  const remove = async (called: string): Promise<void> => {
    const button = page.getByRole('button', { name: `Delete: ${called}` });
    await button.waitFor();
    expect(await visit.barriers()).toEqual([]);
    await button.click();
    await page.getByRole('dialog').getByRole('textbox').fill(called);
    await visit.confirm('Delete');
    await button.waitFor({ state: 'detached' });
  };

  await visit.go(`/clusters/${name}/buckets`);
  await create('New bucket', 'photos');
  await remove('photos');

  await page.getByRole('link', { name: 'example.org' }).click();
  await page.getByRole('link', { name: 'logs/' }).click();
  await page.reload();
  await page.getByRole('button', { name: 'Next page' }).click();
  await page.getByText('200', { exact: true }).waitFor();
  await page.getByRole('link', { name: 'example.org/' }).click();
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('link', { name: 'Download: notes 1.txt' }).click(),
  ]);
  expect(download.suggestedFilename()).toBe('notes 1.txt');
  expect(await readFile(await download.path(), 'utf8')).toBe('hi');
  if (pictures) {
    await page.screenshot({ path: join(pictures, 'cluster-files.png') });
  }
  await remove('notes 1.txt');

  await page.getByRole('link', { name: 'Access keys' }).click();
  await create('New access key', 'backup');
  await page.getByText(/AWS_SECRET_ACCESS_KEY=\w{40}/).waitFor();
  await remove('backup');
  await visit.end();
});
