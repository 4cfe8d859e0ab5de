import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { Message, ProblemView } from '../../main/web/api/model.ts';
import catalog from '../../main/web/messages/server-zh.json';
import { lineOf, localized, messageOf, titleOf } from '../../main/web/server-text.ts';

interface Document {
  components: { schemas: Record<string, { properties: object } | undefined> };
}

const ENGLISH = '../../base/problem/src/main/resources/io/lumeo/problem/messages.properties';
const problems: Record<string, string> = catalog.problems;
const properties: Record<string, string> = catalog.properties;

const argumentsIn = (template: string): Set<string> => new Set(template.toLowerCase().match(/\{\w+/g));

const verbatim = (text: string): Message => ({ text, template: null, arguments: [] });
const message = (template: string | null, ...values: Message[]): Message => ({
  text: 'English',
  template,
  arguments: values,
});

// `MessageTranslationsTest` checks that no template is missing.
test('a message is translated by its template, and so are its arguments', () => {
  const step = message("take snapshot '%s' of '%s'", verbatim('day'), verbatim('db'));
  const steps = message('would %s', message(null, step, message(', '), message('compress the dump')));
  expect(localized(steps, 'zh-CN')).toEqual({ text: '将为“db”创建快照“day”，压缩转储文件' });
  expect(localized(steps, 'en')).toEqual({ text: 'English', lang: 'en' });
});

test('a name is never translated or expanded', () => {
  const step = message("clone '%s' as '%s'", verbatim('snapshot'), verbatim('{1}$&'));
  expect(localized(step, 'zh-CN').text).toBe('把“snapshot”克隆为“{1}$&”');
});

test('a text without a known template stays English', () => {
  expect(localized(message('constructor'), 'zh-CN')).toEqual({ text: 'English', lang: 'en' });
  expect(localized(messageOf('this cannot be undone', []), 'zh-CN')).toEqual({
    text: 'this cannot be undone',
    lang: 'en',
  });
});

test('every code is translated with the same arguments', () => {
  const english = [...readFileSync(ENGLISH, 'utf8').matchAll(/^([\w.-]+)=(.*)$/gm)];
  expect(new Set(Object.keys(problems))).toEqual(new Set(english.map(([, key]) => key)));
  for (const [, key = '', template = ''] of english) {
    expect(problems[key], key).toMatch(/\p{Script=Han}/u);
    expect(argumentsIn(problems[key] ?? ''), key).toEqual(argumentsIn(template));
  }
});

test('only existing codes are explained', () => {
  expect(Object.keys(catalog.refusals).filter((code) => !(`${code}.title` in problems))).toEqual([]);
});

test('a problem is translated by its code, and an unknown code stays English', () => {
  const remedy = { kind: 'manual', action: 'diagnose', arguments: {}, text: 'fix it', command: '' } as const;
  const problem: ProblemView = {
    code: 'datanode-down',
    severity: 'warning',
    subject: 'd1',
    arguments: { node: 'd1' },
    title: 'any text',
    detail: '',
    remedies: [remedy],
  };
  expect(lineOf(problem, 'zh-CN')).toBe('数据节点 d1 已宕机；请启动它，或将其移除');
  expect(lineOf(problem, 'en')).toBe('any text; fix it');
  expect(titleOf({ ...problem, code: 'newer' as ProblemView['code'] }, 'zh-CN')).toBe('any text');
});

test('a term in a problem is translated, and a name is not', () => {
  const problem: ProblemView = {
    code: 'pool-failed',
    severity: 'critical',
    subject: 'data',
    arguments: { host: 'local', hostLabel: 'h1', term: 'thin pool', pool: 'data' },
    title: 'any text',
    detail: '',
    remedies: [],
  };
  expect(titleOf(problem, 'zh-CN')).toBe('h1 上的精简池 data 已故障');
});

test('every property is translated', () => {
  const { schemas } = (JSON.parse(readFileSync('../../docs/reference/openapi.json', 'utf8')) as Document).components;
  const names = ['VolumePropertyValues', 'PoolPropertyValues'].flatMap((schema) =>
    Object.keys(schemas[schema]?.properties ?? {}),
  );
  expect(new Set(Object.keys(properties))).toEqual(new Set(names));
  for (const name of names) {
    expect(properties[name], name).toMatch(/\p{Script=Han}/u);
  }
});
