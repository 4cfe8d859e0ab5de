import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { ago, bytes, commandLine, parseBytes, parseRate, percent } from '../../main/web/format.ts';

test('a size is rounded as by the commands', () => {
  const cases = readFileSync('../../base/common/src/test/resources/io/lumeo/common/text/sizes.csv', 'utf8')
    .trim()
    .split('\n')
    .slice(1);
  expect(cases.map((line) => `${line.split(',')[0]},${bytes(Number.parseInt(line))}`)).toEqual(cases);
  expect(bytes(-2048)).toBe('−2 KiB');
  expect(bytes(null)).toBe('–');
});

test('a size is read as by the commands', () => {
  const cases = readFileSync('../../base/common/src/test/resources/io/lumeo/common/text/typed-sizes.txt', 'utf8')
    .trim()
    .split('\n')
    .slice(1);
  const typed = cases.map((line) => line.split('|')[0] ?? '');
  expect(typed.map((text) => `${text}|${parseBytes(text) ?? ''}`)).toEqual(cases);
  expect(parseBytes('')).toBeNull();
});

test('a rate is in bytes per second', () => {
  expect(parseRate('100 MiB/s')).toBe(100 * 2 ** 20);
  expect(parseRate('100Mb/s')).toBeNull();
});

test('what a size is written as is read as that size', () => {
  for (const size of [1, 1024, 3 * 2 ** 20, 100 * 2 ** 30, 7 * 2 ** 40]) {
    expect(parseBytes(bytes(size))).toBe(size);
  }
});

test('little is not nothing, and nearly full is not full', () => {
  expect(percent(0, 100)).toBe('0 %');
  expect(percent(1, 10_000)).toBe('<1 %');
  expect(percent(9_999, 10_000)).toBe('99 %');
  expect(percent(100, 100)).toBe('100 %');
  expect(percent(1, 0)).toBe('–');
});

test('a moment is told from now, in the language of the reader', () => {
  const now = Date.parse('2026-12-18T12:00:00Z');
  expect(ago('2026-12-18T09:00:00Z', 'en', now)).toBe('3 hours ago');
  expect(ago('2026-12-23T12:00:00Z', 'en', now)).toBe('in 5 days');
  expect(ago('2026-12-18T11:59:40Z', 'en', now)).toBe('now');
  expect(ago('2026-12-18T09:00:00Z', 'zh-CN', now)).toBe('3小时前');
});

test('a command is quoted for a shell', () => {
  expect(commandLine(['/my bin/lumeo', 'pool', 'message', 'delete 1', '--dir', "/it's"])).toBe(
    `'/my bin/lumeo' pool message 'delete 1' --dir '/it'\\''s'`,
  );
});
