import type { ProblemView } from './api/model.ts';
import type { Language } from './settings.ts';
import { en } from './messages/en.ts';
import { problemsZh, termsZh } from './messages/problems-zh.ts';
import { zh } from './messages/zh.ts';

const TERMS = new Set(['term', 'group', 'resource']);

/** One part of a problem's text, by its code. Undefined if the server's English is to be shown. */
export function translated(code: string, part: string, values: Record<string, string>, language: Language): string | undefined {
  const template = language === 'zh-CN' ? problemsZh[`${code}.${part}`] : undefined;
  return template?.replaceAll(/\{(\w+)\}/g, (_, name: string) => {
    const value = (name === 'host' ? values['hostLabel'] : undefined) ?? values[name] ?? '?';
    return TERMS.has(name) ? (termsZh.get(value) ?? value) : value;
  });
}

/** Returns a problem's title. A forecast without a value has stopped. */
export function titleOf({ code, arguments: values, title }: ProblemView, language: Language): string {
  const stopped = 'value' in values ? undefined : translated(code, 'stopped', values, language);
  return stopped ?? translated(code, 'title', values, language) ?? title;
}

/** The title and the remedy in one line. */
export function lineOf(problem: ProblemView, language: Language): string {
  const remedies = problem.remedies.map(({ text, command }) => translated(problem.code, 'remedy', { ...problem.arguments, command }, language) ?? text);
  return [titleOf(problem, language), ...remedies].join((language === 'zh-CN' ? zh : en).marks.semicolon);
}
