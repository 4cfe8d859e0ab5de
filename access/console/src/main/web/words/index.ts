import type { Language } from '../settings.ts';
import { useLanguage } from '../settings.ts';
import { en } from './en.ts';
import { zh } from './zh.ts';

/** Everything the console says. What one language has and another has not does not compile. */
export type Words = typeof en;

/** What a dialog knows of its change, to say it in a language that the server does not speak. */
export interface ChangeFacts {
  name: string;
  size?: string;
  /** The new name, or the snapshot. */
  other?: string;
  isKept?: boolean;
}

const ALL: Record<Language, Words> = { en, 'zh-CN': zh };

export function useWords(): { t: Words; language: Language } {
  const language = useLanguage();
  return { t: ALL[language], language };
}
