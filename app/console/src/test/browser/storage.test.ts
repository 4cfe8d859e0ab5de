import { execSync } from 'node:child_process';
import { beforeAll, expect } from 'vitest';
import type { Volume } from '../../main/web/api/model.ts';
import { DESK, Visit, test } from './visit.ts';
import { addHost, api, directory, nbd } from './api.ts';

/** The same pages and buttons for every system: the pool that the server serves, and one that it only manages. */

/** A directory with an empty pool. */
const archive = process.env['LUMEO_ARCHIVE'] ?? '';

beforeAll(() => addHost('archive', `kind: pool, directory: '${archive}'`));

/** A rate is shown for two seconds only, and a stall thins it out. So the client goes on writing the same 8 MiB while one looks. */
async function expectChartToMove({ page }: Visit): Promise<void> {
  const writeAndLook = async (): Promise<number> => {
    await nbd('work', 'write -P 2 0 8M');
    return page.getByText(/^[1-9][\d.]* MiB\/s$/).count();
  };
  await expect.poll(writeAndLook, { interval: 500 }).toBeGreaterThan(0);
}

/** The history needs two polls of the agent with I/O between them. Choosing a period loads it again. */
async function expectIoToBeCharted({ page }: Visit): Promise<void> {
  const writeAndLook = async (): Promise<string[]> => {
    await page.getByRole('button', { name: 'Week', exact: true }).click();
    await page.getByRole('button', { name: 'Hour', exact: true }).click();
    await nbd('work', 'write -P 2 0 8M');
    return page.locator('.io-charts h3').allTextContents();
  };
  await expect.poll(writeAndLook, { interval: 500 }).toEqual(['IOPS', 'Throughput', 'Latency', 'Disk latency']);
}

/** While the dialog is open, a new snapshot makes it plan again, and neither that nor a deleted one changes its target. */
async function expectRollbackToStayWhatWasChosen({ page }: Visit): Promise<void> {
  const dialog = page.getByRole('dialog');
  const submit = dialog.getByRole('button', { name: 'Roll back' });
  await page.getByRole('button', { name: 'Roll back', exact: true }).click();
  await dialog.getByText(/will be rolled back to .*before/).waitFor();
  const target = await dialog.getByRole('combobox').inputValue();

  await api('POST', '/systems/local/snapshots', { name: 'later', origin: 'work' });
  await dialog.getByRole('option', { name: /^later/ }).waitFor({ state: 'attached' });
  expect(await dialog.getByRole('combobox').inputValue()).toBe(target);

  await dialog.getByLabel('Type “work” to confirm').fill('work');
  const planned = page.waitForResponse(/dryRun=true/);
  await submit.click();
  await dialog.getByText('The pool has changed').waitFor();
  await planned;

  await dialog.getByRole('combobox').selectOption({ index: 0 });
  await dialog.getByText(/will be rolled back to .*later/).waitFor();
  await api('DELETE', '/systems/local/snapshots/later?now=true');
  await dialog.getByRole('option', { name: /^later/ }).waitFor({ state: 'detached' });
  expect(await submit.isDisabled()).toBe(true);
  await dialog.getByRole('button', { name: 'Cancel' }).click();
}

/** The snapshot `before` of `work` goes from the served pool to the archive. */
async function expectCopyToArrive(visit: Visit): Promise<void> {
  const dialog = visit.page.getByRole('dialog');
  await visit.page.getByRole('button', { name: 'Copy elsewhere' }).click();
  await dialog.getByLabel('Target pool').selectOption({ label: 'archive:pool' });
  await dialog.getByText('transfer 1 MiB, a full copy').waitFor();
  await visit.confirm('Copy');
  expect(await api<Volume[]>('GET', '/systems/archive/snapshots')).toMatchObject([
    { name: 'before', space: { usedBytes: 2 ** 20 } },
  ]);
  await api('DELETE', '/systems/archive/snapshots/before?now=true');
  await api('DELETE', '/systems/local/snapshots/before/holds/copy-to-archive');
}

for (const system of ['local', 'archive']) {
  test(`a volume of ${system} is made, snapshotted, rolled back, deleted, restored and deleted for good`, async ({
    browser,
  }) => {
    const isServed = system === 'local';
    const visit = await Visit.signedIn(browser, isServed ? 'administrator' : 'operator');
    const { page } = visit;
    const dialog = page.getByRole('dialog');
    const open = async (name: string): Promise<void> => page.getByRole('button', { name, exact: true }).click();

    await visit.go('/volumes');
    await open('New volume');
    await dialog.getByLabel('Pool', { exact: true }).selectOption({ label: `${isServed ? directory : system}:pool` });
    await dialog.getByLabel('Name').fill('work');
    await dialog.getByLabel('Size').fill('100 MiB');
    await dialog.getByText('The exact commands').click();
    await dialog.getByText(/lumeo volume create .*work/).waitFor();
    await visit.confirm('Create');
    await page.getByRole('heading', { level: 1, name: 'work' }).waitFor();

    if (isServed) {
      await page.getByText(/^nbd\+unix:\/\/\/[-\da-f]{36}\?/).waitFor();
      await page.getByRole('img', { name: 'Current I/O' }).waitFor();
      await nbd('work', 'write -P 1 0 1M');
    }
    await open('Change properties');
    await dialog.getByLabel('Maximum reads and writes per second').fill('5000');
    await visit.confirm('Save');
    await page.getByText('5000', { exact: true }).waitFor();

    await open('Take snapshot');
    await dialog.getByLabel('Name').fill('before');
    await visit.confirm('Take snapshot');
    await page.getByRole('link', { name: /^before/ }).waitFor();
    await page.getByText(/lumeo snapshot restore work@before --file .* --dir \//).waitFor();
    if (isServed) {
      await nbd('work', 'write -P 2 0 8M');
      await expectChartToMove(visit);
      await expectIoToBeCharted(visit);
      await page.getByText('Deleting it permanently would free 8 MiB').waitFor(); // seen without loading anew
      await expectRollbackToStayWhatWasChosen(visit);
      await expectCopyToArrive(visit);
    } else {
      expect(await page.getByRole('button', { name: /^(Copy elsewhere|Restore a file)$/ }).count()).toBe(0);
      const copy = await page.getByText(/lumeo snapshot copy /).textContent();
      execSync(copy ?? 'false', { cwd: archive }); // as it is pasted
    }

    await open('Roll back');
    await dialog.getByText(/will be rolled back to .*before; its current content will be kept in snapshot/).waitFor();
    expect(await dialog.getByRole('button', { name: 'Roll back' }).isDisabled()).toBe(true);
    await dialog.getByLabel('Type “work” to confirm').fill('work');
    await visit.confirm('Roll back');
    if (isServed) {
      expect(await nbd('work', 'read -P 1 0 1M')).not.toContain('verification failed');
    }

    await open('Delete');
    await dialog.getByText('work will be moved to the trash and become unavailable').waitFor();
    expect(await visit.barriers()).toEqual([]);
    await visit.confirm('Delete');
    await page.getByRole('heading', { level: 1, name: 'Volumes' }).waitFor();
    await visit.go('/trash');
    await open('Restore: work');
    await visit.confirm('Restore');

    await visit.go(`/volumes/${system}/work`);
    await open('Delete');
    if (isServed) {
      await dialog.getByLabel('Free the space now').check();
    } else {
      await visit.confirm('Delete');
      await page.getByRole('heading', { level: 1, name: 'Volumes' }).waitFor();
      await visit.go('/trash');
      await open('Delete permanently: work');
    }
    await dialog.getByText('work will be permanently deleted').waitFor();
    await dialog.getByLabel('Type “work” to confirm').fill('work');
    await visit.confirm(isServed ? 'Delete' : 'Delete permanently');
    expect(JSON.stringify(await api('GET', `/systems/${system}/volumes`))).not.toContain('"work"');
    expect(await api('GET', `/systems/${system}/trash`)).toEqual([]);
    await visit.end();
  });
}

test('a client is granted a volume, renewed and revoked', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  const dialog = page.getByRole('dialog');
  await visit.go('/volumes/local/wiki');
  await page.getByRole('button', { name: 'Grant access' }).click();
  await dialog.getByLabel('Name').fill('web1');
  await visit.confirm('Grant access');
  const saved = page.waitForEvent('download');
  await page.getByRole('button', { name: 'client-cert.pem' }).click();

  await page.getByRole('button', { name: 'Renew: web1' }).click();
  await dialog.getByLabel('client-cert.pem').setInputFiles(await (await saved).path());
  await visit.confirm('Renew');
  await page.getByRole('button', { name: 'client-key.pem' }).waitFor({ state: 'detached' });

  await page.getByRole('button', { name: 'Revoke: web1' }).click();
  await dialog.getByLabel('Type “web1” to confirm').fill('web1');
  await visit.confirm('Revoke');
  await page.getByText('No grants').waitFor();
  await visit.end();
});

for (const system of ['local', 'archive']) {
  test(`a rollback on ${system} is explained and confirmed in Chinese`, async ({ browser }) => {
    const [pool] = await api<{ uuid: string }[]>('GET', `/systems/${system}/pools`);
    await api('POST', `/systems/${system}/volumes`, { name: 'hetong', pool: pool?.uuid, sizeBytes: 2 ** 20 });
    await api('POST', `/systems/${system}/snapshots`, { name: 'zuotian', origin: 'hetong' });
    const path = `/systems/${system}/volumes/hetong`;
    await api('PATCH', path, { sizeBytes: 2 ** 21 });
    const visit = await Visit.signedIn(browser, 'operator', DESK, 'zh-CN');
    const dialog = visit.page.getByRole('dialog');
    await visit.go(`/volumes/${system}/hetong`);
    await visit.page.getByRole('button', { name: '回滚', exact: true }).click();
    await dialog.getByText(/将回滚到 .*zuotian；其当前内容将保留在快照 .* 中$/).waitFor();

    await dialog.getByLabel('先用快照保留当前内容').uncheck();
    await dialog.getByText(/将回滚到 .*zuotian，其当前内容将丢失$/).waitFor();
    await dialog.getByText('“hetong”的大小将变为 1 MiB').waitFor();
    await dialog.getByText('具体命令').click();
    await dialog.getByText('把“hetong”回滚到“zuotian”').waitFor();
    expect(await dialog.locator('[lang=en]:not(code)').allTextContents()).toEqual([]);

    await dialog.getByLabel('输入“hetong”以继续').fill('hetong');
    await visit.confirm('回滚');
    await expect.poll(async () => (await api<Volume>('GET', path)).sizeBytes).toBe(2 ** 20);
    await visit.end();
    await api('DELETE', `/systems/${system}/snapshots/zuotian?now=true`);
    await api('DELETE', `${path}?now=true`);
  });
}
