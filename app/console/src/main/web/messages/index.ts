import type { Language } from '../settings.ts';
import { useLanguage } from '../settings.ts';
import { en } from './en.ts';
import { zh } from './zh.ts';

/** All console messages. A key that is missing in one language is a compile error. */
export type Messages = typeof en;

const ALL: Record<Language, Messages> = { en, 'zh-CN': zh };
/** The console's own text in the chosen language. */
export function useMessages(): { t: Messages; language: Language } {
  const language = useLanguage();
  return { t: ALL[language], language };
}
