import { expect } from 'vitest';
import type { Configuration, Report, Silence } from '../../main/web/api/model.ts';
import { LOCAL, api } from './api.ts';
import { PAGES, Visit, test } from './visit.ts';

/** What others write is shown as they wrote it, and never obeyed. */

const MARKUP = `<img src=x onerror="hacked=1"><script>hacked=2</script>'"&amp;`;

/** Whether markup of others became part of the page, or ran. */
async function isObeyed({ page }: Visit): Promise<boolean> {
  return page.evaluate(() => 'hacked' in globalThis || document.querySelector('[onerror], body script') !== null);
}

test('what people can write anywhere stays text on every page and in reports', async ({ browser }) => {
  const { text } = await api<Configuration>('GET', '/configuration');
  await api('PUT', '/configuration', { text: `${text}\n# ${MARKUP}\n`, comment: MARKUP });
  const silence = await api<Silence>('POST', '/silences', {
    matchers: [`object="${MARKUP.replaceAll('"', '')}"`],
    until: '2099-01-01T00:00:00Z',
    comment: MARKUP,
  });
  const name = encodeURIComponent(MARKUP);
  await expect(api('DELETE', `${LOCAL}/volumes/${name}`)).rejects.toThrow('404'); // which the record keeps
  const holds = '/systems/local/snapshots/db-monday/holds';
  await api('POST', holds, { by: MARKUP }).catch(() => undefined); // it may refuse such a name

  const visit = await Visit.signedIn(browser, 'administrator');
  for (const address of ['/alerts', '/audit', '/settings/configuration']) {
    await visit.go(address);
    await visit.page.getByText(MARKUP).first().waitFor();
    expect(await isObeyed(visit), address).toBe(false);
  }
  await visit.go('/snapshots/local/db-monday');
  expect(await isObeyed(visit)).toBe(false);

  const report = await api<Report>('POST', '/reports', {});
  await visit.page.goto(`/api/v1/reports/${report.id}`);
  await visit.page.getByText('<img src=x').first().waitFor();
  expect(await isObeyed(visit)).toBe(false);
  await visit.end();
  await api('DELETE', `/silences/${silence.id}`);
});

/** Fields that hold words of people, or of the systems that are looked after. */
const WORDS = new Set(
  `actor author basis by command commands comment detail health healthReason held matchers message next object path
  problem reason reasons rule summary tags text title verb via volumes where`.split(/\s+/),
);

/** The same answer from a server that lets everything through. */
function spoilt(value: unknown, words: Set<string>, key = ''): unknown {
  if (typeof value === 'string') {
    return words.has(key) ? value + MARKUP : value;
  }
  if (Array.isArray(value)) {
    return value.map((each) => spoilt(each, words, key));
  }
  return typeof value === 'object' && value !== null
    ? Object.fromEntries(Object.entries(value).map(([name, each]) => [name, spoilt(each, words, name)]))
    : value;
}

const NAMES = ['name', 'system', 'host', 'pool', 'origin', 'policy', 'snapshot'];

// Pages of one thing would not find it under another name.
const OF_ONE_THING = new Set(['volume', 'snapshot', 'pool', 'host', 'policy']);
const pages = Object.entries(PAGES);

for (const [what, words, looked, least] of [
  ['text', WORDS, pages.filter(([name]) => OF_ONE_THING.has(name)), 2],
  ['text and names', new Set([...WORDS, ...NAMES]), pages.filter(([name]) => !OF_ONE_THING.has(name)), 9],
] as const) {
  test(`no page obeys the ${what} that a system gives`, async ({ browser }) => {
    const visit = await Visit.signedIn(browser, 'administrator');
    await visit.page.route('**/api/v1/**', async (route) => {
      // The pages ask for a system by the name that they were told.
      const url = route
        .request()
        .url()
        .replace(/(?<=\/systems\/local)[^/]+/, '');
      if (route.request().method() !== 'GET' || /\/(events|session)$/.test(url)) {
        return route.continue({ url });
      }
      const response = await route.fetch({ url });
      return route.fulfill({ response, json: spoilt(await response.json(), words) });
    });
    await visit.page.goto('/');
    const showing = [];
    for (const [name, address] of looked) {
      await visit.go(address);
      expect(await isObeyed(visit), name).toBe(false);
      if ((await visit.page.locator('main').textContent())?.includes(MARKUP)) {
        showing.push(name);
      }
    }
    expect(showing.length, `only ${showing.join(', ')} showed any`).toBeGreaterThan(least);
    await visit.end(/404 \(Not Found\)/); // nothing has the names that the pages were told
  });
}
