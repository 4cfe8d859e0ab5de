import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { directory } from './api.ts';
import { Visit, test } from './visit.ts';

test('a failing component is named until it recovers', async ({ browser }) => {
  const visit = await Visit.signedIn(browser, 'administrator');
  await visit.go('/volumes');
  const banner = visit.page.getByRole('alert').filter({ hasText: 'typo.yaml' });
  const typo = join(directory, 'conf.d', 'typo.yaml');
  mkdirSync(join(directory, 'conf.d'), { recursive: true });

  writeFileSync(typo, 'polices: []\n');
  try {
    await banner.waitFor();
    expect(await banner.innerText()).toContain('has failed or is stuck: configuration');
  } finally {
    rmSync(typo);
  }

  await banner.waitFor({ state: 'detached' });
  await visit.end();
});
