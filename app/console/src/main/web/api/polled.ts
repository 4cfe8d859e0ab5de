import type { Resource } from './live.ts';
import { useResource } from './live.ts';

const POLL_MILLIS = 2_000;

/** Polls a resource that has no events while the page is visible. */
export function usePolled<T>(path: string, millis = POLL_MILLIS): Resource<T> {
  return useResource<T>(path, millis);
}
