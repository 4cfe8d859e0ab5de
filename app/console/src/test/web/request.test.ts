import { afterEach, expect, test, vi } from 'vitest';
import { get, onSignedOut, signWith } from '../../main/web/api/request.ts';

afterEach(() => vi.unstubAllGlobals());

test('a refusal ends the session that asked, and not the next one', async () => {
  vi.stubGlobal('fetch', () => Promise.resolve(new Response('{"detail":"sign in"}', { status: 401 })));
  const signedOut = vi.fn();
  onSignedOut(signedOut);

  signWith('of the first');
  const late = get('/systems');
  signWith('of the second');
  await expect(late).rejects.toThrow('sign in');
  expect(signedOut).not.toHaveBeenCalled();

  await expect(get('/systems')).rejects.toThrow('sign in');
  expect(signedOut).toHaveBeenCalledOnce();
});
