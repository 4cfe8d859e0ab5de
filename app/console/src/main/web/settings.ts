import { store } from './store.ts';

/** What the user likes to have on this browser: the language and the light. */

export type Language = 'en' | 'zh-CN';
export type Theme = 'system' | 'light' | 'dark';

function read(key: string): string | null {
  try {
    return localStorage.getItem(`lumeo-${key}`);
  } catch {
    return null; // a browser that keeps nothing
  }
}

function write(key: string, value: string): void {
  try {
    localStorage.setItem(`lumeo-${key}`, value);
  } catch {
    // Then it holds until the page is closed.
  }
}

const language = store<Language>((read('language') as Language | null) ?? (navigator.language.startsWith('zh') ? 'zh-CN' : 'en'));
const light = store<Theme>((read('light') as Theme | null) ?? 'system');

export const useLanguage = language.useValue;
export const useTheme = light.useValue;

export function chooseLanguage(next: Language): void {
  language.set(next);
  write('language', next);
  show();
}

export function chooseTheme(next: Theme): void {
  light.set(next);
  write('light', next);
  show();
}

/** Tells the page's own element, from which the styles take it. */
export function show(): void {
  document.documentElement.lang = language.get();
  document.documentElement.dataset['light'] = light.get();
}
