import { beforeEach, expect, test, vi } from 'vitest';
import { forget, merge, mergeInto, refresh, useResource } from '../../main/web/api/live.ts';

/** The requests that were sent; the test answers each. */
const requests = vi.hoisted(() => [] as ((body: unknown) => void)[]);

vi.mock('../../main/web/api/request.ts', () => ({
  ask: () => new Promise((resolve) => requests.push((body) => resolve({ body, etag: null }))),
}));

// A page that stays open.
vi.mock('react', () => ({
  useCallback: (callback: unknown) => callback,
  useSyncExternalStore: (subscribe: (listener: () => void) => void, snapshot: () => unknown) => {
    subscribe(() => undefined);
    return snapshot();
  },
}));

const useTasks = (): unknown => useResource('/tasks').data;

/** Answers a request, and lets all happen that follows from it. */
async function answer(index: number, body: unknown): Promise<void> {
  requests[index]?.(body);
  await new Promise((resolve) => setImmediate(resolve));
}

beforeEach(() => {
  forget();
  requests.length = 0;
});

test('an answer does not undo an event that overtook it', async () => {
  useTasks();
  merge(['/tasks'], 'id', { id: 'a', state: 'done' });
  await answer(0, [{ id: 'a', state: 'running' }]);
  expect(useTasks()).toEqual([{ id: 'a', state: 'done' }]);

  void refresh('/tasks');
  merge(['/tasks'], 'id', { id: 'a', gone: true });
  await answer(1, [{ id: 'a', state: 'done' }]);
  expect(useTasks()).toEqual([]);

  void refresh('/tasks');
  await answer(2, [{ id: 'a', state: 'new' }]);
  expect(useTasks()).toEqual([{ id: 'a', state: 'new' }]);
});

test('refreshes during a request are answered by one more request', async () => {
  useTasks();
  const seen = Promise.all([refresh('/tasks'), refresh('/')]).then(useTasks);
  expect(requests).toHaveLength(1);

  await answer(0, ['old']);
  await answer(1, ['new']);

  expect(await seen).toEqual(['new']);
  expect(requests).toHaveLength(2);
});

test('an event changes the object that it is about, adds it, or takes it out', () => {
  const list = [{ name: 'a', sizeBytes: 1 }, { name: 'b', sizeBytes: 2 }];
  expect(mergeInto(list, 'name', { name: 'b', sizeBytes: 3 })).toEqual([
    { name: 'a', sizeBytes: 1 },
    { name: 'b', sizeBytes: 3 },
  ]);
  expect(mergeInto(list, 'name', { name: 'c', sizeBytes: 4 })).toHaveLength(3);
  expect(mergeInto(list, 'name', { name: 'a', gone: true })).toEqual([{ name: 'b', sizeBytes: 2 }]);
  expect(mergeInto(list, 'name', { name: 'z', gone: true })).toBe(list);
});
