import type { Language } from '../settings.ts';
import { useLanguage } from '../settings.ts';
import { en } from './en.ts';
import type { Translate } from './translator.ts';
import { translator } from './translator.ts';
import { zh } from './zh.ts';

/** Everything the console says. What one language has and another has not does not compile. */
export type Words = typeof en;

const ALL: Record<Language, Words> = { en, 'zh-CN': zh };
const TRANSLATORS: Partial<Record<Language, Translate>> = {};
const asItIs: Translate = (text) => text;

/** Fetches the catalog of the server's messages, which is too large to send to those who read English. */
export async function loadCatalog(language: Language): Promise<void> {
  if (language === 'zh-CN') {
    TRANSLATORS[language] ??= translator((await import('./zh-CN.po?raw')).default);
  }
}

/** `t` has the console's own words; `say` translates what the server says. */
export function useWords(): { t: Words; say: Translate; language: Language } {
  const language = useLanguage();
  return { t: ALL[language], say: TRANSLATORS[language] ?? asItIs, language };
}
