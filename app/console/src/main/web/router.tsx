import type { AnchorHTMLAttributes, MouseEvent, ReactNode } from 'react';
import { store } from './store.ts';

/** A minimal router based on the URL path and the browser history. */

const shown = store(location.pathname);

window.addEventListener('popstate', () => shown.set(location.pathname));

/** The segments of the path, decoded: `/volumes/a%20b` is ['volumes', 'a b']. */
export function useAddress(): string[] {
  return segments(shown.useValue());
}

export function segments(path: string): string[] {
  return path
    .split('/')
    .filter((segment) => segment !== '')
    .map((segment) => {
      try {
        return decodeURIComponent(segment);
      } catch {
        return segment; // a % that the user typed
      }
    });
}

/** Builds a path from segments, encoding each one. */
export function to(...parts: string[]): string {
  return `/${parts.map(encodeURIComponent).join('/')}`;
}

export function go(address: string, how: 'push' | 'replace' = 'push'): void {
  history[how === 'push' ? 'pushState' : 'replaceState'](null, '', address);
  shown.set(location.pathname);
  if (how === 'push') {
    window.scrollTo(0, 0);
    document.querySelector<HTMLElement>('main')?.focus();
  }
}

interface LinkProps extends AnchorHTMLAttributes<HTMLAnchorElement> {
  href: string;
  children: ReactNode;
}

/** A link within the console. */
export function Link({ href, onClick, children, ...others }: LinkProps) {
  const follow = (event: MouseEvent<HTMLAnchorElement>): void => {
    onClick?.(event);
    const isPlain = event.button === 0 && !event.metaKey && !event.ctrlKey && !event.shiftKey && !event.altKey;
    if (isPlain && !event.defaultPrevented) {
      event.preventDefault();
      go(href);
    }
  };
  return (
    <a href={href} onClick={follow} {...others}>
      {children}
    </a>
  );
}
