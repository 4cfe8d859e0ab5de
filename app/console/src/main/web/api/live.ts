import type { UseQueryResult } from '@tanstack/react-query';
import { QueryClient, notifyManager, queryOptions, useQueries, useQuery } from '@tanstack/react-query';
import { useCallback } from 'react';
import type { Problem } from './request.ts';
import { get } from './request.ts';

/**
 * Server resources in TanStack Query's cache, keyed by path, shared between pages and updated by events. A resource
 * is evicted five minutes after a page last showed it.
 */

export interface Resource<T> {
  data: T | undefined;
  problem: Problem | Error | undefined;
  /** Fetches the resource again. */
  reload: () => Promise<void>;
}

type Row = Record<string, unknown>;

/** The problem is cached with the data: a query's own error is cleared by each new attempt, and would flicker. */
type State<T = unknown> = Omit<Resource<T>, 'reload'>;

const NOTHING = { data: undefined, problem: undefined };

export const client = new QueryClient({
  defaultOptions: {
    queries: {
      networkMode: 'always', // the server may be on this machine
      refetchOnWindowFocus: false, // events report what has changed
      structuralSharing: false, // each response renders again, which also advances relative times
    },
  },
});

// A page shows the result of a refresh before the dialog that awaited it closes.
notifyManager.setScheduler((notify) => queueMicrotask(notify));

/** For each request in flight, the updates from events since it was sent. Its response may lack them. */
const edits = new Map<string, ((list: Row[]) => Row[])[]>();

/** @param path relative to /api/v1, or null to fetch nothing */
export function resourceQuery(path: string | null) {
  return queryOptions({
    queryKey: [path ?? ''],
    queryFn: ({ queryKey: [key] }) => load(key as string),
    enabled: path !== null,
    // Events have kept it current if another component shows it.
    refetchOnMount: (query) => query.getObserversCount() <= 1 || query.state.data?.problem !== undefined,
  });
}

async function load(path: string): Promise<State> {
  const since: ((list: Row[]) => Row[])[] = [];
  edits.set(path, since);
  try {
    const body = await get<Row[]>(path);
    return { data: since.reduce((list, edit) => edit(list), body), problem: undefined };
  } catch (problem) {
    return { data: client.getQueryData<State>([path])?.data, problem: problem as Error };
  } finally {
    if (edits.get(path) === since) {
      edits.delete(path);
    }
  }
}

/**
 * @param path relative to /api/v1, or null to fetch nothing yet
 * @param pollMillis how often to fetch it again while the page is visible
 */
export function useResource<T>(path: string | null, pollMillis?: number): Resource<T> {
  const { data: state = NOTHING } = useQuery({ ...resourceQuery(path), refetchInterval: pollMillis ?? false }, client);
  const reload = useCallback(() => refetch((each) => each === path), [path]);
  return { ...(state as State<T>), reload };
}

const statesOf = (results: UseQueryResult<State>[]): State[] => results.map(({ data }) => data ?? NOTHING);

/** Loads several paths. The array keeps its identity until one of them changes. */
export function useResources<T>(paths: string[]): State<T>[] {
  return useQueries({ queries: paths.map((path) => resourceQuery(path)), combine: statesOf }, client) as State<T>[];
}

/** Reloads all displayed resources whose paths start with one of the prefixes. */
export function refresh(...beginnings: string[]): Promise<void> {
  return refetch((path) => beginnings.some((beginning) => path.startsWith(beginning)));
}

/**
 * Resolves once requests sent after this call complete. A request in flight is awaited first instead of canceled, so
 * that a slow resource still loads while events keep arriving.
 */
async function refetch(matches: (path: string) => boolean): Promise<void> {
  const queries = client.getQueryCache().findAll({ predicate: ({ queryKey }) => matches(queryKey[0] as string) });
  await Promise.all(
    queries.map(async ({ queryKey, promise }) => {
      if (promise) {
        await Promise.allSettled([promise]);
      }
      await client.refetchQueries({ queryKey, type: 'active' }, { cancelRefetch: false });
    }),
  );
}

/** Clears the cache, because another user may sign in. */
export function forget(): void {
  client.clear();
}

/** Updates or removes an object in every list and page that shows it. */
export function merge(lists: string[], key: 'name' | 'id', object: Record<string, unknown>): void {
  const edit = (list: Row[]): Row[] => mergeInto(list, key, object);
  for (const path of lists) {
    edits.get(path)?.push(edit);
    client.setQueryData<State>([path], (state) =>
      Array.isArray(state?.data) ? { data: edit(state.data as Row[]), problem: undefined } : undefined,
    );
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
