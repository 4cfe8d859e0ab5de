import type { Message } from './api/model.ts';
import { moment } from './format.ts';
import templates from './messages/templates-zh.json';
import type { Language } from './settings.ts';

/** The Chinese text of each template of the server's `Message`, in which {1} is the first argument. `MessageTranslationsTest` checks it. */
const CHINESE = new Map(Object.entries(templates));

const INSTANT = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;

/** A text, and its language if that is not the chosen one. */
export interface Localized {
  text: string;
  lang?: 'en';
}

/** Translates a message of the server. One without a known template stays English. */
export function localized(message: Message, language: Language): Localized {
  const text = language === 'zh-CN' ? inChinese(message) : undefined;
  return text === undefined ? { text: message.text, lang: 'en' } : { text };
}

/** The message for one of the texts of a plan. */
export function messageOf(text: string, messages: Message[]): Message {
  return messages.find((message) => message.text === text) ?? { text, template: null, arguments: [] };
}

function inChinese({ template, arguments: values }: Message): string | undefined {
  const parts = values.map((value) => inChinese(value) ?? (INSTANT.test(value.text) ? moment(value.text, 'zh-CN') : value.text));
  if (template === null) {
    return parts.length > 0 ? parts.join('') : undefined;
  }
  return CHINESE.get(template)?.replaceAll(/\{(\d+)\}/g, (_, position: string) => parts[Number(position) - 1] ?? '?');
}
