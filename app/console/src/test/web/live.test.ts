import { QueryObserver, environmentManager } from '@tanstack/react-query';
import { afterEach, expect, test, vi } from 'vitest';
import { client, forget, merge, mergeInto, refresh, resourceQuery } from '../../main/web/api/live.ts';

/** The requests that were sent; the test answers each. */
const requests = vi.hoisted(() => [] as ((body: unknown) => void)[]);

vi.mock('../../main/web/api/request.ts', () => ({
  get: () =>
    new Promise((resolve, reject) => requests.push((body) => (body instanceof Error ? reject(body) : resolve(body)))),
}));

environmentManager.setIsServer(() => false); // a server never evicts

/** Opens a page that shows the tasks, and returns a function that leaves it. */
const show = (): (() => void) => new QueryObserver(client, resourceQuery('/tasks')).subscribe(() => undefined);

const state = () => client.getQueryData(resourceQuery('/tasks').queryKey);
const tasks = (): unknown => state()?.data;

/** Answers a request, and lets all happen that follows from it. */
async function answer(index: number, body: unknown): Promise<void> {
  requests[index]?.(body);
  await new Promise((resolve) => setImmediate(resolve));
}

afterEach(() => {
  forget();
  requests.length = 0;
  vi.useRealTimers();
});

test('an answer does not undo an event that overtook it', async () => {
  show();
  merge(['/tasks'], 'id', { id: 'a', state: 'done' });
  await answer(0, [{ id: 'a', state: 'running' }]);
  expect(tasks()).toEqual([{ id: 'a', state: 'done' }]);

  void refresh('/tasks');
  merge(['/tasks'], 'id', { id: 'a', gone: true });
  await answer(1, [{ id: 'a', state: 'done' }]);
  expect(tasks()).toEqual([]);

  void refresh('/tasks');
  await answer(2, [{ id: 'a', state: 'new' }]);
  expect(tasks()).toEqual([{ id: 'a', state: 'new' }]);
});

test('refreshes during a request are answered by one more request', async () => {
  show();
  const seen = Promise.all([refresh('/tasks'), refresh('/')]).then(tasks);
  expect(requests).toHaveLength(1);

  await answer(0, ['old']);
  await answer(1, ['new']);

  expect(await seen).toEqual(['new']);
  expect(requests).toHaveLength(2);
});

test('a resource is shared while it is shown, and evicted five minutes later', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  const first = show();
  await answer(0, ['a']);
  const second = show();
  vi.advanceTimersByTime(3_600_000);
  first();
  second();
  await refresh('/');
  expect(requests).toHaveLength(1);
  expect(tasks()).toEqual(['a']);

  const third = show();
  await answer(1, ['b']);
  third();
  expect(tasks()).toEqual(['b']);
  vi.advanceTimersByTime(300_000);
  expect(state()).toBeUndefined();
});

test('a problem stays, beside the last data, until a request succeeds', async () => {
  const problem = new Error('down');
  show();
  await answer(0, problem);
  void refresh('/tasks');
  expect(state()).toEqual({ problem });
  await answer(1, ['a']);
  expect(state()).toEqual({ data: ['a'] });
  void refresh('/tasks');
  await answer(2, problem);
  expect(state()).toEqual({ data: ['a'], problem });
  expect(requests).toHaveLength(3);
});

test('a late answer does not reach the next user', async () => {
  const leave = show();
  const refreshed = refresh('/');
  forget();
  leave();
  show();
  await answer(0, ['secret']);
  expect(tasks()).toBeUndefined();
  await answer(1, ['public']);
  await refreshed;
  expect(tasks()).toEqual(['public']);
});

test('an event changes the object that it is about, adds it, or takes it out', () => {
  const list = [
    { name: 'a', sizeBytes: 1 },
    { name: 'b', sizeBytes: 2 },
  ];
  expect(mergeInto(list, 'name', { name: 'b', sizeBytes: 3 })).toEqual([
    { name: 'a', sizeBytes: 1 },
    { name: 'b', sizeBytes: 3 },
  ]);
  expect(mergeInto(list, 'name', { name: 'c', sizeBytes: 4 })).toHaveLength(3);
  expect(mergeInto(list, 'name', { name: 'a', gone: true })).toEqual([{ name: 'b', sizeBytes: 2 }]);
  expect(mergeInto(list, 'name', { name: 'z', gone: true })).toBe(list);
});
