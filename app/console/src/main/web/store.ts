import { useSyncExternalStore } from 'react';

/** A value outside React that components can subscribe to. */
export function store<T>(value: T) {
  const listeners = new Set<() => void>();
  const get = (): T => value;
  const subscribe = (listener: () => void): (() => void) => {
    listeners.add(listener);
    return () => listeners.delete(listener);
  };
  const set = (next: T): void => {
    value = next;
    listeners.forEach((listener) => listener());
  };
  const useValue = (): T => useSyncExternalStore(subscribe, get);
  return { get, set, useValue };
}
