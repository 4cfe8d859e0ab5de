import type { Language } from '../settings.ts';
import { useLanguage } from '../settings.ts';
import { en } from './en.ts';
import { zh } from './zh.ts';

/** Everything the console says. What one language has and another has not does not compile. */
export type Words = typeof en;

const ALL: Record<Language, Words> = { en, 'zh-CN': zh };
/** The console's own text in the chosen language. */
export function useWords(): { t: Words; language: Language } {
  const language = useLanguage();
  return { t: ALL[language], language };
}
