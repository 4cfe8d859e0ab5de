import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir, userInfo } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import type { Forecast, Role, Task, Volume } from '../../main/web/api/model.ts';
import { LOCAL, PASSWORD, api, createVolume, server } from './api.ts';
import { DESK, Visit, test } from './visit.ts';

/** What people come for, done as they do it. */

test('whoever closes a dialog is where it was opened, and whoever comes next sees nothing of what was there', async ({
  browser,
}) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  await visit.go('/settings/tokens');
  await page.getByRole('button', { name: 'New token' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Cancel' }).click();
  expect(await page.evaluate(() => document.activeElement?.textContent)).toBe('New token');

  await visit.go('/settings/configuration');
  await page.locator('.editor').waitFor();
  await visit.signOut(async () => {
    await page.context().clearCookies(); // as when the session expires
    await visit.setOut('/audit');
  });
  await visit.signIn('viewer');
  await visit.go('/settings/configuration');
  await page.locator('main .empty').waitFor();
  expect(await page.locator('.editor').count()).toBe(0);
  await visit.end();
});

test('people change their own password, and sign in with the new one', async ({ browser }) => {
  const office = await Visit.signedIn(browser, 'administrator');
  await office.go('/settings/users');
  await office.page.getByRole('button', { name: 'New user' }).click();
  await office.page.getByLabel('Name', { exact: true }).fill('new');
  await office.page.getByLabel('Password').fill(PASSWORD);
  await office.page.getByRole('button', { name: 'Save' }).click();
  await office.page.getByRole('button', { name: 'Delete: new' }).waitFor();
  await office.end();

  const visit = await Visit.begin(browser, DESK);
  const { page } = visit;
  await page.goto('/');
  await visit.signIn('new');
  await page.getByRole('button', { name: 'Change password' }).click();
  await page.getByLabel('Current password').fill(PASSWORD);
  await page.getByLabel('New password').fill(`another ${PASSWORD}`);
  await visit.signOut(() => page.getByRole('dialog').getByRole('button', { name: 'Change password' }).click());
  await visit.signIn('new', `another ${PASSWORD}`);
  await visit.end();
  await api('DELETE', '/users/new');
});

test('a program gets a token for one thing only', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  await visit.go('/settings/tokens');
  await page.getByRole('button', { name: 'New token' }).click();
  await page.getByLabel('Name', { exact: true }).fill('prometheus');
  await page.getByLabel('Only for').fill('metrics');
  await page.getByRole('button', { name: 'Create', exact: true }).click();
  await page.getByText('Viewer · only for metrics').waitFor();
  const secret = (await page.locator('.once code').textContent()) ?? '';
  const ask = async (path: string): Promise<number> =>
    (await fetch(server + path, { headers: { Authorization: `Bearer ${secret}` } })).status;
  expect(await ask('/metrics')).toBe(200);
  expect(await ask(`/api/v1${LOCAL}/volumes`)).toBe(403);
  await visit.end();
});

test('a policy is edited, and its next runs are seen before it is saved', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  await visit.go('/policies/daily');
  await page.getByLabel('Time zone').fill('Asia/Tokyo');
  await page.getByLabel('Cron expression').fill('30 4 * * *');
  const runs = page.locator('.runs li');
  await expect
    .poll(async () => runs.allTextContents())
    .toSatisfy((texts: string[]) => texts.length === 10 && texts.every((text) => text.includes('04:30')));
  await page.locator('.day.kept').last().click();
  await page.locator('.kept-of-day li').first().waitFor();

  await visit.change(page.getByRole('button', { name: 'Save' }));
  await page.getByRole('button', { name: 'Discard changes' }).waitFor({ state: 'detached' });
  await visit.go('/settings/configuration');
  expect(await page.locator('.editor').inputValue()).toContain('30 4 * * *');

  await page
    .getByRole('button', { name: /^What changed: / })
    .nth(1)
    .click();
  await page.locator('dialog .removed', { hasText: '30 4 * * *' }).waitFor();
  await visit.change(page.getByRole('button', { name: 'Roll back to this version' }));
  await expect.poll(async () => page.locator('.editor').inputValue()).toContain('schedule: 0 3 * * *');
  await visit.end();
});

test('a volume is snapshotted hourly, and that is paused, resumed and removed', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  const press = async (name: string, confirmation = name): Promise<void> => {
    await page.getByRole('button', { name }).click();
    await visit.change(page.getByRole('dialog').getByRole('button', { name: confirmation }));
    await page.getByRole('dialog').waitFor({ state: 'detached' });
  };
  await visit.go('/volumes/local/wiki');
  await press('Schedule snapshots', 'Create');
  expect(await page.getByLabel('How often').inputValue()).toBe('@hourly');
  expect(await page.getByLabel('Keep the latest').inputValue()).toBe('24');
  await press('Pause');
  await page.getByText('Paused').waitFor();
  await press('Resume');
  await press('Remove');
  await page.getByRole('heading', { level: 1, name: 'Policies' }).waitFor();
  expect(await api<unknown[]>('GET', '/policies')).toHaveLength(1);
  await visit.end();
});

test('a snapshot is held in a name, and what was done is found in a record that nobody has changed', async ({
  browser,
}) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  await visit.go('/snapshots/local/db-monday');
  await page.getByRole('button', { name: 'Hold', exact: true }).click();
  await page.getByLabel('Hold name').fill('before-upgrade');
  await visit.change(page.getByRole('dialog').getByRole('button', { name: 'Hold' }));
  await visit.change(page.getByRole('button', { name: 'Release: before-upgrade' }));
  await page.getByRole('button', { name: 'Release: before-upgrade' }).waitFor({ state: 'detached' });

  await visit.go('/audit');
  await page.getByRole('searchbox').fill('before-upgrade');
  await page.locator('.records li', { hasText: 'user:operator' }).first().waitFor();
  await page.getByRole('button', { name: 'Verify the chain' }).click();
  await page.getByText('Intact').waitFor();
  await visit.end();
});

test('a snapshot with a file system is proven to be readable, which can be stopped, gives a file back, and the map shows where it lies', async ({
  browser,
}) => {
  await createVolume('papers', 64 * 2 ** 20);
  const directory = mkdtempSync(join(tmpdir(), 'papers-'));
  const image = join(directory, 'ext4');
  const files = join(directory, 'files');
  const letter = Buffer.concat([Buffer.from('<script>hacked=1</script>'), Buffer.from([0, 255, 254])]);
  mkdirSync(files);
  writeFileSync(join(files, 'a letter.html'), letter);
  symlinkSync('/etc/passwd', join(files, 'out'));
  execFileSync('mkfs.ext4', ['-q', '-d', files, image, '64M']);
  const { address } = await api<Volume>('GET', `${LOCAL}/volumes/papers`);
  execFileSync('qemu-img', ['convert', '-n', '-f', 'raw', '-O', 'raw', image, address ?? '']);
  rmSync(directory, { recursive: true });
  await api('POST', `${LOCAL}/snapshots`, { name: 'papers-monday', origin: 'papers' });

  const visit = await Visit.signedIn(browser, 'administrator');
  const { page } = visit;
  await visit.go('/snapshots/local/papers-monday');
  await page.getByRole('button', { name: 'Verify', exact: true }).click();
  await page
    .getByRole('status')
    .getByText(/papers-monday can be read/)
    .waitFor();

  await page.getByRole('button', { name: 'Restore a file' }).click();
  await page.getByLabel('Path of the file').fill('/out');
  await page.getByRole('button', { name: 'Download' }).click();
  await page.getByRole('dialog').getByText('file not found').waitFor(); // a link never leads to a file of the server
  visit.forgive(/404 \(/);
  await page.getByLabel('Path of the file').fill('/a letter.html');
  const [download] = await Promise.all([page.waitForEvent('download'), visit.confirm('Download')]);
  expect(download.suggestedFilename()).toBe('a letter.html');
  expect(readFileSync(await download.path())).toEqual(letter);

  await visit.go('/pools/local/pool');
  const map = page.getByRole('img', { name: /cells contain data/ });
  const [used, all] = ((await map.getAttribute('aria-label')) ?? '').match(/\d+/g) ?? [];
  expect(Number(used)).toBeGreaterThan(0);
  expect(await map.locator('rect:not(.free)').count()).toBe(Number(used));
  expect(await map.locator('rect.free').count()).toBe(Number(all));

  await visit.go('/tasks');
  const seen = await api<Volume[]>('GET', '/systems/local/snapshots');
  const papers = seen.find(({ name }) => name === 'papers-monday')?.uuid;
  // A verification takes a moment only, so the page clicks by itself. If it is too late all the same, another is started.
  await page.evaluate(() => {
    const stop = (): void => document.querySelector<HTMLElement>('.lines button:enabled:not([data-pressed])')?.click();
    document.addEventListener('click', ({ target }) => (target as Element).setAttribute('data-pressed', ''));
    new MutationObserver(stop).observe(document.body, { childList: true, subtree: true });
  });
  const verify = async (): Promise<string> => {
    const { id } = await api<Task>('POST', `/systems/local/snapshots/${papers}/verify`, undefined, {
      Prefer: 'respond-async',
    });
    const state = async (): Promise<string> => (await api<Task>('GET', `/tasks/${id}`)).state;
    await expect.poll(state).not.toBe('running');
    return state();
  };
  await expect.poll(verify).toBe('cancelled');
  await page.locator('.lines li', { hasText: 'Stopped' }).waitFor();
  await visit.end(/422 \(.* at .*\/tasks\//); // what had ended could not be stopped
  await api('DELETE', `${LOCAL}/snapshots/papers-monday?now=true`);
  await api('DELETE', `${LOCAL}/volumes/papers?now=true`);
});

test('what the pool will hold is drawn as a band, and told in words', async ({ browser }) => {
  const [forecast] = await api<Forecast[]>('GET', '/forecasts?system=local');
  expect(forecast?.growthBytesPerDay).not.toBeNull();
  const visit = await Visit.signedIn(browser, 'viewer');
  await visit.go('/pools/local/pool');
  const chart = visit.page.getByRole('img', { name: /: between [\d.]+ [KMG]iB and [\d.]+ [KMG]iB on / });
  await chart.waitFor();
  const shareOfBand = () =>
    chart.locator('canvas').evaluate((canvas: HTMLCanvasElement) => {
      const sample = new OffscreenCanvas(1, 1).getContext('2d');
      const drawn = canvas.getContext('2d');
      if (!sample || !drawn) {
        throw new Error('nothing can be drawn here');
      }
      sample.fillStyle = getComputedStyle(canvas).getPropertyValue('--band');
      sample.fillRect(0, 0, 1, 1);
      const band = sample.getImageData(0, 0, 1, 1).data.join();
      const { data } = drawn.getImageData(0, 0, canvas.width, canvas.height);
      let count = 0;
      for (let at = 0; at < data.length; at += 4) {
        count += data.slice(at, at + 4).join() === band ? 1 : 0;
      }
      return count / (canvas.width * canvas.height);
    });
  // It has its name before it is drawn.
  await expect.poll(shareOfBand, { message: 'the part of the chart that is band' }).toBeGreaterThan(0.001);
  await visit.end();
});

test('a report is made, and opens as a page of its own', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'operator');
  const { page } = visit;
  await visit.go('/reports');
  await page.getByRole('button', { name: 'New report' }).first().click();
  await page.getByRole('dialog').getByRole('button', { name: 'New report' }).click();
  await page.getByRole('dialog').waitFor({ state: 'detached' });
  const opening = page.context().waitForEvent('page');
  await page.locator('.lines a').first().click();
  const report = await opening;
  await report.getByRole('heading', { level: 1 }).waitFor();
  await visit.end();
});

test('a link lets in once, and the address does not keep it', async ({ browser }) => {
  const [path = ''] = execFileSync('../../bin/lumeo', ['login'], { encoding: 'utf8' }).split('\n');
  const first = await Visit.begin(browser, DESK);
  await first.page.goto(path);
  await first.page.getByRole('heading', { level: 1, name: 'Overview' }).waitFor();
  expect(new URL(first.page.url()).search).toBe('');
  await first.page.goto(path);
  await first.page.getByRole('heading', { level: 1, name: 'Overview' }).waitFor();
  first.forgive(/401 \(Unauthorized\)/); // the link is used up, and the session goes on
  await first.end();

  const second = await Visit.begin(browser, DESK);
  await second.page.goto(path);
  await second.page.getByText('the link was already used').waitFor();
  await second.page.getByText('lumeo login').waitFor();
  second.forgive(/401 \(Unauthorized\)/);
  await second.end();
});

test('whom the provider knows needs no password, and comes back to where it was', async ({ browser }) => {
  const visit = await Visit.begin(browser, DESK);
  const { page } = visit;
  await page.goto('/volumes');
  await page.getByRole('button', { name: 'Sign in with Example' }).click();
  await page.getByRole('heading', { level: 1, name: 'Volumes' }).waitFor();
  expect(new URL(page.url()).pathname).toBe('/volumes');
  expect(new URL(page.url()).search).toBe('');
  await page.locator('nav').getByText('ada').waitFor();
  await visit.signOut();
  visit.forgive(/401 \(Unauthorized\)/); // from before it signed in
  visit.forgive(/asked elsewhere: http:\/\/localhost:\d+\/authorize/);
  visit.forgive(/asked elsewhere: http:\/\/localhost:\d+\/logout\?.*id_token_hint/);

  await page.goto('/log-in?state=of-another&code=stolen');
  await page.getByText('no login is in progress').waitFor();
  await visit.end();
});

test('each role sees what it may do, and no more', async ({ browser }) => {
  const buttons: Record<Role, boolean> = { viewer: false, operator: true, administrator: true };
  for (const [role, may] of Object.entries(buttons) as [Role, boolean][]) {
    const visit = await Visit.begin(browser, DESK);
    await visit.page.goto('/');
    await visit.signIn(role);
    await visit.go('/volumes');
    expect(await visit.page.getByRole('button', { name: 'New volume' }).count(), role).toBe(may ? 1 : 0);
    await visit.go('/settings/users');
    expect(await visit.page.getByText('Only administrators see this.').count(), role).toBe(
      role === 'administrator' ? 0 : 1,
    );
    await visit.signOut();
    await visit.end();
  }
});

test("the server's own user has one name in the menu, the tasks and the audit log", async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  const { username, uid } = userInfo();
  const person = `${username} (uid:${String(uid)})`;
  await api('POST', '/reports', { days: 1 }, { Prefer: 'respond-async' });
  await visit.page.route('**/api/v1/session', async (route) =>
    route.fulfill({ json: { ...((await (await route.fetch()).json()) as object), user: 'owner' } }),
  );
  for (const address of ['/tasks', '/audit']) {
    await visit.page.goto(address);
    await visit.page.locator('.person').getByText(person).waitFor();
    await visit.page.locator('main').getByText(person).first().waitFor();
    expect(await visit.page.locator('body').innerText(), address).not.toMatch(/\bowner\b/);
  }
  await visit.end();
});
