import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import type { ProblemView } from '../../main/web/api/model.ts';
import { lineOf, titleOf } from '../../main/web/problem-text.ts';
import { problemsZh, refusalsZh } from '../../main/web/messages/problems-zh.ts';

const CATALOG = '../../base/problem/src/main/resources/io/lumeo/problem/messages.properties';

const argumentsIn = (template: string): Set<string> => new Set(template.toLowerCase().match(/\{\w+/g));

test('every code is translated with the same arguments', () => {
  const english = [...readFileSync(CATALOG, 'utf8').matchAll(/^([\w.-]+)=(.*)$/gm)];
  expect(new Set(Object.keys(problemsZh))).toEqual(new Set(english.map(([, key]) => key)));
  for (const [, key = '', template = ''] of english) {
    expect(problemsZh[key], key).toMatch(/\p{Script=Han}/u);
    expect(argumentsIn(problemsZh[key] ?? ''), key).toEqual(argumentsIn(template));
  }
});

test('only existing codes are explained', () => {
  expect([...refusalsZh.keys()].filter((code) => !(`${code}.title` in problemsZh))).toEqual([]);
});

test('a problem is translated by its code, and an unknown code stays English', () => {
  const remedy = { kind: 'manual', action: 'diagnose', arguments: {}, text: 'fix it', command: '' } as const;
  const problem: ProblemView = { code: 'datanode-down', severity: 'warning', subject: 'd1', arguments: { node: 'd1' }, title: 'any text', detail: '', remedies: [remedy] };
  expect(lineOf(problem, 'zh-CN')).toBe('数据节点 d1 已宕机；请启动它，或将其移除');
  expect(lineOf(problem, 'en')).toBe('any text; fix it');
  expect(titleOf({ ...problem, code: 'newer' as ProblemView['code'] }, 'zh-CN')).toBe('any text');
});
