import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect } from 'vitest';
import type { Schemas, Volume } from '../../main/web/api/model.ts';
import { LOCAL, PASSWORD, api, createVolume, directory as poolDirectory } from './api.ts';
import { DESK, PHONE, Visit, test } from './visit.ts';

/** The life of a backup, in the order of the tests. */

const directory = mkdtempSync(join(tmpdir(), 'backups-'));
const image = join(directory, 'ext4');
const vault = join(directory, 'vault');
const LETTER = '<script>hacked=1</script>';
const NAME = '合同 #1 + 50% & more.html';

const addressOf = async (volume: string): Promise<string> =>
  (await api<Volume>('GET', `${LOCAL}/volumes/${volume}`)).address ?? '';

beforeAll(async () => {
  const files = join(directory, 'files');
  mkdirSync(join(files, 'letters'), { recursive: true });
  writeFileSync(join(files, 'letters', NAME), LETTER);
  symlinkSync('/etc/passwd', join(files, 'letters', 'passwd'));
  symlinkSync('/etc', join(files, 'etc'));
  execFileSync('mkfifo', [join(files, 'pipe')]);
  execFileSync('mkfs.ext4', ['-q', '-d', files, image, '8M']);
  await createVolume('office', 8 * 2 ** 20);
  execFileSync('qemu-img', ['convert', '-n', '-f', 'raw', '-O', 'raw', image, await addressOf('office')]);
  await api('POST', `${LOCAL}/snapshots`, { name: 'office-monday', origin: 'office' });
  await api('POST', '/repositories', { name: 'vault', address: vault, password: PASSWORD });
});

afterAll(() => rmSync(directory, { recursive: true }));

async function inspect(visit: Visit, name: string): Promise<void> {
  await visit.settled();
  const pictures = process.env['LUMEO_PICTURES'];
  if (pictures) {
    await visit.page
      .getByText(vault)
      .evaluateAll(
        (all, real) => all.forEach((one) => (one.textContent = one.textContent.replace(real, '/mnt/backup'))),
        vault,
      );
    await visit.page.screenshot({ path: join(pictures, `${name}.png`) });
  }
  expect(await visit.barriers()).toEqual([]);
  await visit.look(PHONE);
  expect(await visit.overhang()).toBe(0);
  await visit.look(DESK);
}

test('an operator backs up and verifies a volume, but cannot read or delete the backup', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  await visit.go('/volumes/local/office');
  await page.getByRole('button', { name: 'Back up now' }).click();
  await page.getByLabel(/^Salvage/).check();
  const request = page.waitForRequest((sent) => sent.method() === 'POST' && sent.url().endsWith('/backups'));
  await visit.confirm('Back up');
  expect((await request).postDataJSON()).toMatchObject({ salvage: true });
  const backups = page.getByRole('region', { name: 'Backups', exact: true });
  await backups.getByText('Not verified').waitFor();
  await backups.getByRole('button', { name: /^Verify: / }).click();
  await backups.getByText('1 of 1 verified').waitFor();
  expect(await backups.getByText(/^(Restore|Delete|Browse files)$/).count()).toBe(0);
  await page.goto('/backups');
  await page.getByText('1 of 1 verified').first().waitFor();
  await inspect(visit, 'backups');
  await visit.end();
});

test('an operator finds and repairs a damaged sector, but cannot accept it', async ({ browser }) => {
  const { uuid, poolUuid } = await api<Volume>('GET', `${LOCAL}/volumes/office`);
  const { mappings } = await api<Schemas['MappingPage']>('POST', `${LOCAL}/inventory/${uuid}/mappings`, {
    offset: 0,
    lengthBytes: 512,
  });
  const data = join(poolDirectory, 'pool.data');
  execFileSync('dd', [`of=${data}`, 'bs=1', `seek=${mappings[0]?.dataOffset}`, 'conv=notrunc', 'status=none'], {
    input: 'rot',
  });
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  await visit.go(`/pools/local/${poolUuid}`);
  await page.getByRole('button', { name: 'Scrub', exact: true }).click();
  expect(await page.getByRole('option', { name: 'Accept it' }).count()).toBe(0);
  await page.getByLabel('If data is damaged').selectOption({ label: 'Repair it' });
  await visit.confirm('Scrub');
  await page.getByText('office: repaired bytes 0–4095').waitFor();
  await visit.end();
});

test('files and directories are downloaded from a backup and a snapshot', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  const save = async (name: string) =>
    (await Promise.all([page.waitForEvent('download'), page.getByRole('link', { name }).click()]))[0];
  for (const start of ['/snapshots/local/office-monday', '/backups/vault']) {
    await visit.go(start);
    await page.getByRole('link', { name: /^Browse files/ }).click();
    const archive = await save('Download as tar: letters');
    expect(execFileSync('tar', ['-tvf', await archive.path()], { encoding: 'utf8' })).toContain(
      'passwd -> /etc/passwd',
    );
    await page.getByRole('link', { name: 'letters/' }).click();
    const file = await save(`Download: ${NAME}`);
    expect(file.suggestedFilename()).toBe(NAME);
    expect(readFileSync(await file.path(), 'utf8')).toBe(LETTER);
  }
  await inspect(visit, 'backup-files');
  expect(JSON.stringify(await api('GET', '/audit'))).toContain(NAME);
  await visit.end();
});

test('the history of a file is shown from the browser and by a search, and snapshots are compared', async ({
  browser,
}) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  await visit.go('/snapshots/local/office-monday/files/-/letters');
  await page.getByRole('link', { name: `Versions: ${NAME}` }).click();
  const link = page.getByRole('link', { name: `Download: /letters/${NAME} · ` });
  const [file] = await Promise.all([page.waitForEvent('download'), link.click()]);
  expect(readFileSync(await file.path(), 'utf8')).toBe(LETTER);

  await page.getByLabel('Path or pattern').fill('no such name');
  await page.getByRole('button', { name: 'Search' }).click();
  await page.getByText(/^No such file in/).waitFor();
  await page.getByLabel('Path or pattern').fill('*.HTML');
  await page.getByRole('button', { name: 'Search' }).click();
  await link.waitFor();
  await inspect(visit, 'file-history');
  expect(await api('GET', `${LOCAL}/snapshots/office-monday/file-changes?since=office-monday`)).toEqual({
    changes: [],
    truncated: false,
  });
  await visit.end();
});

test.for([
  'files?path=/etc',
  'files?path=/etc/.',
  'files?path=/..',
  'content?path=/etc/',
  'content?path=/etc/passwd',
  'content?path=/letters/passwd',
  'content?path=/pipe',
])('%s does not reach the server', (request) =>
  expect(api('GET', `${LOCAL}/snapshots/office-monday/${request}`)).rejects.toThrow(': 400 '),
);

test('a backup is restored; damage and a missing disk are shown; and everything is removed', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  await visit.go('/backups/vault');
  await inspect(visit, 'repository');
  await page.getByRole('button', { name: /^Restore: / }).click();
  await visit.confirm('Restore');
  execFileSync('qemu-img', ['compare', '-f', 'raw', '-F', 'raw', image, await addressOf('office-restored')]);

  execFileSync('find', [join(vault, 'data'), '-type', 'f', '-delete']);
  await page.getByRole('button', { name: /^Verify all/ }).click();
  await page.getByText('1 of 1 damaged').waitFor();
  await page.getByRole('button', { name: /^Delete: / }).click();
  await page.getByRole('dialog').getByRole('textbox').fill('office');
  await visit.confirm('Delete');
  await page.getByText('No backups').waitFor();
  await page.getByRole('button', { name: 'Free space' }).click();
  await visit.confirm('Free space');

  await page.goto('about:blank'); // or a refresh of the list may lose the disk halfway
  renameSync(vault, `${vault}-unplugged`);
  await page.goto('/backups');
  await page.getByText('Unavailable').waitFor();
  await visit.go('/backups/vault');
  await page.getByRole('button', { name: 'Remove' }).click();
  await visit.confirm('Remove');
  await page.getByText('No repository yet').waitFor();

  await page.getByRole('button', { name: 'Add repository' }).click();
  for (const [label, value] of Object.entries({ Name: 'disk', Address: vault })) {
    await page.getByLabel(label, { exact: true }).fill(value);
  }
  await page.getByRole('dialog').getByText(`backup init disk ${vault}`).waitFor();
  expect(await page.getByRole('button', { name: 'Save' }).isDisabled()).toBe(true);
  await visit.end(/404 \(/);
});

test('a policy is refused a repository inside its pool', async ({ browser }) => {
  await api('POST', '/repositories', { name: 'outside', address: join(directory, 'outside'), password: PASSWORD });
  await api('DELETE', '/repositories/outside');
  execFileSync('mv', [join(directory, 'outside'), join(poolDirectory, 'inside')]);
  await api('POST', '/repositories', { name: 'inside', address: join(poolDirectory, 'inside'), password: PASSWORD });
  await api('POST', '/policies', { id: 'risky', volumes: ['local:office'], schedule: '0 0 29 2 *', keep: 2 });
  const visit = await Visit.signedIn(browser, 'administrator');
  await visit.page.goto('/policies/risky');
  await visit.page.getByRole('button', { name: 'Add backups' }).click();
  await visit.page.getByRole('dialog').getByRole('combobox').selectOption('inside');
  await visit.page.getByRole('dialog').getByRole('button', { name: 'Save', exact: true }).click();
  await visit.page.getByRole('dialog').getByText("is in the pool's directory, so its backups would be lost").waitFor();
  await visit.end(/4\d\d \(/);
  await api('DELETE', '/policies/risky');
  await api('DELETE', '/repositories/inside');
});

test('the backups of a policy are set up on its page, and show in the overview, the tasks and the audit log', async ({
  browser,
}) => {
  await api('POST', '/repositories', { name: 'usb', address: join(directory, 'usb'), password: PASSWORD });
  await api('POST', '/policies', { id: 'office', volumes: ['local:office'], schedule: '0 0 29 2 *', keep: 2 });
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  const backups = page.getByRole('region', { name: 'Backups', exact: true });
  await page.goto('/policies/office');
  await backups.getByRole('button', { name: 'Add backups' }).click();
  await visit.confirm('Save');
  await backups.getByText('0 of 1 backed up').waitFor();
  await backups.getByRole('button', { name: 'Change retention: usb' }).click();
  await page.getByRole('dialog').getByLabel('Keep daily').fill('14');
  await visit.confirm('Save');
  await backups.getByText('Keep daily: 14').waitFor();
  await api('POST', '/policies/office/run');
  await backups.getByText('1 of 1 backed up').waitFor();
  expect(await visit.barriers()).toEqual([]);

  await visit.go('/');
  await backups.getByText(/^1 of \d+ backed up/).waitFor();
  await backups.getByText('Not backed up').waitFor();
  await visit.go('/tasks');
  await page.getByText(/^Create a backup: usb/).waitFor();
  await page.goto('/backups/usb');
  await page.getByText(/stored · .* free on its disk/).waitFor();
  await visit.go('/audit');
  await page.getByText('Create a backup').first().waitFor();
  expect(await page.getByText('Update internal tags', { exact: true }).count()).toBe(0);
  await page.getByLabel('Show all steps').check();
  await page.getByText('Update internal tags: started').first().waitFor();
  await visit.end();
  await api('DELETE', '/policies/office');
  await api('DELETE', '/repositories/usb');
});
