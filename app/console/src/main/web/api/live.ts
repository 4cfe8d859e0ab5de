import { useCallback, useMemo, useSyncExternalStore } from 'react';
import type { Problem } from './request.ts';
import { ask as request } from './request.ts';

/** A cache of server resources, keyed by path, shared between pages and updated by events. */

export interface Resource<T> {
  data: T | undefined;
  problem: Problem | Error | undefined;
  /** Fetches the resource again. */
  reload: () => Promise<void>;
}

type Row = Record<string, unknown>;

type State<T = unknown> = Omit<Resource<T>, 'reload'>;

interface Entry {
  path: string;
  state: State;
  listeners: Set<() => void>;
  asking: Promise<void> | undefined;
  /** The request queued after the one in flight, whose response may predate a refresh. */
  askingAgain: Promise<void> | undefined;
  /** Updates from events received since the in-flight request was sent. Its response may lack them. */
  edits: ((list: Row[]) => Row[])[];
  isStale: boolean;
}

const entries = new Map<string, Entry>();
const NOTHING = { data: undefined, problem: undefined };

/** @param path relative to /api/v1, or null to fetch nothing yet */
export function useResource<T>(path: string | null): Resource<T> {
  const subscribe = useCallback((listener: () => void) => (path === null ? () => undefined : watch(path, listener)), [path]);
  const state = useSyncExternalStore(subscribe, () => (path === null ? NOTHING : entry(path).state));
  const reload = useCallback(async () => (path === null ? undefined : load(entry(path))), [path]);
  return { ...state, data: state.data as T | undefined, reload };
}

/** Loads several paths. The array keeps its identity until one of them changes. */
export function useResources<T>(paths: string[]): State<T>[] {
  const key = paths.join('\n');
  const store = useMemo(() => storeOf(key.split('\n').filter(Boolean)), [key]);
  return useSyncExternalStore(store.subscribe, store.states) as State<T>[];
}

function storeOf(paths: string[]) {
  let known: State[] = [];
  return {
    subscribe: (listener: () => void) => {
      const ends = paths.map((path) => watch(path, listener));
      return () => ends.forEach((end) => end());
    },
    states: () => {
      const now = paths.map((path) => entry(path).state);
      known = now.every((state, place) => state === known[place]) ? known : now;
      return known;
    },
  };
}

function watch(path: string, listener: () => void): () => void {
  const found = entry(path);
  found.listeners.add(listener);
  if (found.isStale) {
    void load(found);
  }
  return () => {
    found.listeners.delete(listener);
    found.isStale ||= found.listeners.size === 0; // it no longer receives events
  };
}

/** Reloads all displayed resources whose paths start with one of the prefixes. */
export async function refresh(...beginnings: string[]): Promise<void> {
  const found = [...entries.values()].filter((each) =>
    beginnings.some((beginning) => each.path.startsWith(beginning)),
  );
  for (const each of found) {
    each.isStale = true;
  }
  await Promise.all(found.filter((each) => each.listeners.size > 0).map(load));
}

/** Clears the cache, because another user may sign in. */
export function forget(): void {
  entries.clear();
}

/** Updates or removes an object in every list and page that shows it. */
export function merge(lists: string[], key: 'name' | 'id', object: Record<string, unknown>): void {
  const edit = (list: Row[]): Row[] => mergeInto(list, key, object);
  for (const each of lists.flatMap((path) => entries.get(path) ?? [])) {
    if (each.asking) {
      each.edits.push(edit);
    }
    if (Array.isArray(each.state.data)) {
      tell(each, edit(each.state.data as Row[]));
    }
  }
}

/** Returns the list with the object replaced, appended or removed. */
export function mergeInto(
  list: Record<string, unknown>[],
  key: string,
  object: Record<string, unknown>,
): Record<string, unknown>[] {
  const at = list.findIndex((each) => each[key] === object[key]);
  if (object['gone'] === true) {
    return at < 0 ? list : list.toSpliced(at, 1);
  }
  return at < 0 ? [...list, object] : list.with(at, { ...list[at], ...object });
}

function entry(path: string): Entry {
  let found = entries.get(path);
  if (!found) {
    found = {
      path,
      state: NOTHING,
      listeners: new Set(),
      asking: undefined,
      askingAgain: undefined,
      edits: [],
      isStale: true,
    };
    entries.set(path, found);
  }
  return found;
}

/** Resolves once a request sent after this call completes. Only one request is in flight at a time. */
function load(found: Entry): Promise<void> {
  if (found.asking) {
    found.askingAgain ??= found.asking.then(() => {
      found.askingAgain = undefined;
      return found.asking ?? load(found);
    });
    return found.askingAgain;
  }
  found.asking = ask(found).finally(() => {
    found.asking = undefined;
    found.edits = [];
  });
  return found.asking;
}

async function ask(found: Entry): Promise<void> {
  found.isStale = false;
  try {
    const { body } = await request('GET', found.path);
    tell(found, found.edits.reduce((list, edit) => edit(list as Row[]), body));
  } catch (problem) {
    found.isStale = true;
    found.state = { ...found.state, problem: problem as Error };
    found.listeners.forEach((listener) => listener());
  }
}

function tell(found: Entry, data: unknown): void {
  found.state = { data, problem: undefined };
  found.listeners.forEach((listener) => listener());
}
