import type { Message, ProblemView } from './api/model.ts';
import { moment } from './format.ts';
import { en } from './messages/en.ts';
import catalog from './messages/server-zh.json';
import { zh } from './messages/zh.ts';
import type { Language } from './settings.ts';

const INSTANT = /^\d{4}-\d\d-\d\dT[\d:.]+Z$/;

/** The arguments of a problem whose values are words rather than names. */
const TERMS = new Set(['term', 'group', 'resource']);

/** A text, and its language if that is not the chosen one. */
export interface Localized {
  text: string;
  lang?: 'en';
}

/**
 * Translates a text of the server, and fills its gaps. Undefined if the server's English is to be shown.
 *
 * @param section says what the key is:
 *   - `problems`: a key of the server's `messages.properties`;
 *   - `refusals`: a problem code, which explains a refusal without a template, as from a cluster's masters;
 *   - `terms`: the value of an argument of a problem;
 *   - `properties`: a name in the server's `PropertyTable`, for its description;
 *   - `templates`: the template of a `Message`, whose first argument is {1}.
 */
export function translate(
  section: keyof typeof catalog,
  key: string,
  language: Language,
  fill: (gap: string) => string | undefined = () => undefined,
): string | undefined {
  const texts: Record<string, string> = catalog[section];
  const text = language === 'zh-CN' && Object.hasOwn(texts, key) ? texts[key] : undefined;
  return text?.replaceAll(/\{(\w+)\}/g, (_, gap: string) => fill(gap) ?? '?');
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

/** Returns a problem's title. A forecast without a value has stopped. */
export function titleOf({ code, arguments: values, title }: ProblemView, language: Language): string {
  const stopped = 'value' in values ? undefined : problemPart(`${code}.stopped`, values, language);
  return stopped ?? problemPart(`${code}.title`, values, language) ?? title;
}

/** The title and the remedy in one line. */
export function lineOf(problem: ProblemView, language: Language): string {
  const remedies = problem.remedies.map(
    ({ text, command }) => problemPart(`${problem.code}.remedy`, { ...problem.arguments, command }, language) ?? text,
  );
  return [titleOf(problem, language), ...remedies].join((language === 'zh-CN' ? zh : en).marks.semicolon);
}

function problemPart(key: string, values: Record<string, string>, language: Language): string | undefined {
  return translate('problems', key, language, (name) => {
    const value = (name === 'host' ? values['hostLabel'] : undefined) ?? values[name];
    return value !== undefined && TERMS.has(name) ? (translate('terms', value, language) ?? value) : value;
  });
}

function inChinese({ template, arguments: values }: Message): string | undefined {
  const parts = values.map(
    (value) => inChinese(value) ?? (INSTANT.test(value.text) ? moment(value.text, 'zh-CN') : value.text),
  );
  if (template === null) {
    return parts.length > 0 ? parts.join('') : undefined;
  }
  return translate('templates', template, 'zh-CN', (position) => parts[Number(position) - 1]);
}
