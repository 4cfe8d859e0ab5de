import { store } from './store.ts';

/** Per-browser preferences: language and theme. */

export type Language = 'en' | 'zh-CN';
export type Theme = 'system' | 'light' | 'dark';

function read(key: string): string | null {
  try {
    return localStorage.getItem(`lumeo-${key}`);
  } catch {
    return null; // browser storage is unavailable
  }
}

function write(key: string, value: string): void {
  try {
    localStorage.setItem(`lumeo-${key}`, value);
  } catch {
    // The setting then lasts until the page is closed.
  }
}

const language = store<Language>(
  (read('language') as Language | null) ?? (navigator.language.startsWith('zh') ? 'zh-CN' : 'en'),
);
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

/** Applies the settings to the root element, where the styles read them. */
export function show(): void {
  document.documentElement.lang = language.get();
  document.documentElement.dataset['light'] = light.get();
}
