import { useEffect } from 'react';
import type { Resource } from './live.ts';
import { useResource } from './live.ts';

const POLL_MILLIS = 2_000;

/** Polls a resource that has no events while the page is visible. */
export function usePolled<T>(path: string, millis = POLL_MILLIS): Resource<T> {
  const resource = useResource<T>(path);
  const { reload } = resource;
  useEffect(() => {
    const polling = window.setInterval(() => void (document.hidden || reload()), millis);
    return () => window.clearInterval(polling);
  }, [reload, millis]);
  return resource;
}
