import { existsSync } from 'node:fs';
import { join } from 'node:path';
import axe from 'axe-core';
import type { Browser, BrowserContext, Cookie, Locator, Page, Request } from 'playwright-core';
import { chromium } from 'playwright-core';
import { test as base, expect } from 'vitest';
import type { Role } from '../../main/web/api/model.ts';
import { PASSWORD, api, server } from './api.ts';

/** Visits of the console: each watched for whatever a visitor must never meet. */

/** A test that is lent the one browser of all files. */
export const test = base.extend<{ browser: Browser }>({
  browser: [
    // oxlint-disable-next-line no-empty-pattern
    async ({}, lend) => {
      const browser = await startBrowser();
      await lend(browser);
      await browser.close();
    },
    { scope: 'worker' },
  ],
});

async function startBrowser(): Promise<Browser> {
  // The headless shell has the same engine, and does not draw a browser's window around each page.
  const directories = (process.env['PATH'] ?? '').split(':');
  const path = ['chromium-headless-shell', 'chromium', 'chromium-browser', 'google-chrome']
    .flatMap((name) => directories.map((directory) => join(directory, name)))
    .find(existsSync);
  if (!path) {
    throw new Error('needs Chromium on the path; install the package chromium-headless-shell');
  }
  return chromium.launch({
    executablePath: path,
    env: { ...process.env, LC_ALL: 'C.UTF-8' }, // in the C locale, Chromium renames downloads whose names are not ASCII
    args: [
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
}

/** Every page there is, with something to show. */
export const PAGES: Record<string, string> = {
  overview: '/',
  alerts: '/alerts',
  volumes: '/volumes',
  volume: '/volumes/local/db',
  snapshots: '/snapshots',
  snapshot: '/snapshots/local/db-monday',
  pools: '/pools',
  pool: '/pools/local/pool',
  trash: '/trash',
  hosts: '/hosts',
  host: '/hosts/local',
  policies: '/policies',
  policy: '/policies/daily',
  tasks: '/tasks',
  reports: '/reports',
  audit: '/audit',
  users: '/settings/users',
  tokens: '/settings/tokens',
  configuration: '/settings/configuration',
};

export interface Look {
  width: number;
  height: number;
  light: 'light' | 'dark';
}

export const DESK: Look = { width: 1440, height: 900, light: 'light' };
export const NIGHT: Look = { width: 1440, height: 900, light: 'dark' };
export const PHONE: Look = { width: 360, height: 740, light: 'light' };

/** Who has signed in before comes back with the same cookie: each time is a password to hash and a page more. */
const sessions = new Map<Role, Cookie[]>();

/** Dry runs, previews and counts are posted too, and change nothing. */
function isChange(request: Request): boolean {
  return request.method() !== 'GET' && !/dryRun=true|\/(preview|usage)$/.test(request.url());
}

export class Visit {
  readonly page: Page;
  private readonly context: BrowserContext;
  private complaints: string[] = [];
  /** From then on a chart or a list may still be asking for what is gone. */
  private hasDeleted = false;
  /** From then on what an event had the page ask for may reach the server after the session has ended. */
  private hasEndedSession = false;

  private constructor(context: BrowserContext, page: Page) {
    this.context = context;
    this.page = page;
    page.on('console', (message) => {
      const isLate =
        (this.hasDeleted && message.text().includes('404 (Not Found)')) ||
        (this.hasEndedSession && message.text().includes('401 (Unauthorized)'));
      if (!isLate && (message.type() === 'error' || message.type() === 'warning')) {
        this.complaints.push(`${message.type()}: ${message.text()} at ${message.location().url}`);
      }
    });
    page.on('pageerror', (error) => this.complaints.push(`thrown: ${error.message}`));
    page.on('request', (request) => {
      this.hasDeleted ||= request.method() === 'DELETE' && !request.url().includes('dryRun=true');
      if (!request.url().startsWith(server) && !request.url().startsWith('data:')) {
        this.complaints.push(`asked elsewhere: ${request.url()}`);
      }
    });
  }

  static async begin(browser: Browser, look: Look, locale = 'en-US'): Promise<Visit> {
    const context = await browser.newContext({
      viewport: { width: look.width, height: look.height },
      colorScheme: look.light,
      reducedMotion: 'reduce', // colors are read at once
      locale,
      baseURL: server,
    });
    context.setDefaultTimeout(120_000);
    return new Visit(context, await context.newPage());
  }

  static async signedIn(browser: Browser, role: Role, look = DESK, locale = 'en-US'): Promise<Visit> {
    const visit = await Visit.begin(browser, look, locale);
    const session = sessions.get(role);
    if (session) {
      await visit.context.addCookies(session);
      await visit.page.goto('/');
      await visit.page.locator('nav').waitFor({ state: 'attached' });
    } else {
      await visit.page.goto('/');
      await visit.signIn(role);
      sessions.set(role, await visit.context.cookies());
    }
    return visit;
  }

  /** Signs in as a person does. */
  async signIn(user: string, password = PASSWORD): Promise<void> {
    await this.page.locator('input[autocomplete=username]').fill(user);
    this.forgive(/401 \(Unauthorized\)/); // what the server says to a stranger, and the browser notes
    await this.page.locator('input[type=password]').fill(password);
    await this.page.locator('button[type=submit]').click();
    await this.page.locator('nav').waitFor({ state: 'attached' });
  }

  /** Ends the session, by its button unless another way is given, and waits for the page to ask who is there. */
  async signOut(end = () => this.page.getByRole('button', { name: 'Sign out' }).click()): Promise<void> {
    this.hasEndedSession = true;
    await end();
    await this.page.getByRole('heading', { name: 'Sign in to Lumeo' }).waitFor();
  }

  /** Goes to another page without loading anew, and waits until nothing is on its way. */
  async go(address: string): Promise<void> {
    await this.setOut(address);
    await this.settled();
  }

  /** Goes to another page without waiting for it. */
  async setOut(address: string): Promise<void> {
    await this.page.evaluate((path) => {
      history.pushState(null, '', path);
      dispatchEvent(new PopStateEvent('popstate'));
    }, address);
  }

  /** Presses a button, and waits for the answer to its change: the page may show the effect while the server is still at work. */
  async change(button: Locator): Promise<void> {
    await Promise.all([this.page.waitForResponse((response) => isChange(response.request())), button.click()]);
  }

  /** Presses a button of the dialog, and waits for the task that it may start: a plan made before its end is out of date. */
  async confirm(name: string): Promise<void> {
    const dialog = this.page.getByRole('dialog');
    await this.change(dialog.getByRole('button', { name, exact: true }));
    await dialog.waitFor({ state: 'detached' });
    await expect
      .poll(async () => (await api<{ state: string }[]>('GET', '/tasks')).map(({ state }) => state))
      .not.toContain('running');
  }

  async settled(): Promise<void> {
    await this.page.locator('main h1').first().waitFor();
    await this.page.waitForFunction(() => document.querySelector('.loading') === null);
  }

  /** Looks at the same page otherwise, once it has been drawn so. */
  async look({ width, height, light }: Look): Promise<void> {
    await this.page.setViewportSize({ width, height });
    await this.page.emulateMedia({ colorScheme: light });
    await this.page.evaluate(() => new Promise((drawn) => requestAnimationFrame(() => requestAnimationFrame(drawn))));
  }

  /** What breaks WCAG 2 A or AA badly, by axe's rules or a choice of them. */
  async barriers(rules: axe.RunOptions = {}): Promise<string[]> {
    if (!(await this.page.evaluate(() => 'axe' in globalThis))) {
      await this.page.evaluate(axe.source);
    }
    const found = await this.page.evaluate(async (chosen) => {
      const run = (globalThis as unknown as { axe: typeof axe }).axe.run;
      const options = { resultTypes: ['violations' as const], ...chosen };
      return (await run(document, options)).violations.map((violation) => ({
        impact: violation.impact,
        text: `${violation.id}: ${violation.help}: ${violation.nodes
          .slice(0, 3)
          .map((node) => `${node.html} (${node.failureSummary ?? ''})`)
          .join('; ')}`,
      }));
    }, rules);
    return found.filter(({ impact }) => impact === 'serious' || impact === 'critical').map(({ text }) => text);
  }

  /** Takes a screenshot for the manual, with a plausible directory and program in place of the test's. */
  async photograph(path: string): Promise<void> {
    await this.page.evaluate((directory) => {
      const texts = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
      for (let text = texts.nextNode(); text; text = texts.nextNode()) {
        text.nodeValue =
          text.nodeValue?.replaceAll(directory, '/srv/lumeo').replaceAll(/\/\S*\/bin\/lumeo /g, 'lumeo ') ?? null;
      }
    }, process.env['LUMEO_DIR'] ?? '');
    await this.page.screenshot({ path });
  }

  /** By how much the page is wider than its window. */
  async overhang(): Promise<number> {
    return this.page.evaluate(() => Math.max(0, document.documentElement.scrollWidth - innerWidth));
  }

  /** Takes back what the browser had to complain about until now, if it was meant to be. */
  forgive(meant: RegExp): void {
    this.complaints = this.complaints.filter((complaint) => !meant.test(complaint));
  }

  /**
   * Ends it, and fails if the browser had anything to complain about.
   *
   * @param meant is forgiven only then, as it may arrive until the last moment
   */
  async end(meant?: RegExp): Promise<void> {
    await this.page.unrouteAll({ behavior: 'wait' }); // or what is changed on its way is gone before it arrives
    await this.context.close();
    if (meant) {
      this.forgive(meant);
    }
    expect(this.complaints).toEqual([]);
  }
}
