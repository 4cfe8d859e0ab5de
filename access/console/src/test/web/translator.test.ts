import { expect, test } from 'vitest';
import { translator } from '../../main/web/words/translator.ts';
import catalog from '../../main/web/words/zh-CN.po?raw';

const say = translator(
  Object.entries({
    "'{1}' is in use by {2}": '“{1}”正被 {2} 使用',
    'unmount it first': '请先卸载',
    'the {1} of pool {pool} is full': '存储池 {pool} 的{1*}已满',
    'nothing was done because {1}': '未做任何更改，因为{1}',
    '{1} of {2}': '{1} / {2}',
    'is too large': '太大',
    data: '数据',
  })
    .map(([id, translation]) => `msgid "${id}"\nmsgstr "${translation}"\n`)
    .join('\n'),
);

test('a text is translated clause by clause, with its values in their new places', () => {
  expect(say("'db' is in use by qemu; unmount it first.")).toBe('“db”正被 qemu 使用；请先卸载。');
  expect(say('The data of pool vg0/thin is full')).toBe('存储池 vg0/thin 的数据已满');
});

test('a value that is a message is translated too, and a name never', () => {
  expect(say("nothing was done because 'db' is in use by qemu")).toBe('未做任何更改，因为“db”正被 qemu 使用');
  expect(say("'data' is in use by data")).toBe('“data”正被 data 使用');
  expect(say("data: '9 EiB' is too large")).toBe("data：'9 EiB' 太大");
});

test('what the catalog does not know stays as it is', () => {
  expect(say('unmount it first: Device or resource busy. Giving up.')).toBe('请先卸载：Device or resource busy. Giving up.');
  expect(say('1.5 GiB of 2 GiB')).toBe('1.5 GiB / 2 GiB');
  expect(say('Size of logical volume changed')).toBe('Size of logical volume changed');
});

test.each([
  'd1 is down; d1:7000 does not answer (no answer in 2000 ms); check the firewall: packets are dropped, or its machine is off',
  'd1 is down; it runs, and says: it has no disk that works',
  'd1 runs 0.3.0 (protocol 1.3): protocol 1.1 and 1.3 do not run together; upgrade to 1.2 first, or stop all nodes and start them with 1.3',
  'disk a of d1 has failed: it does not answer',
  'snapshot v@s is 401 days old',
])('the catalog leaves no English in: %s', (text) => {
  expect(translator(catalog)(text)).not.toMatch(/[a-z]{2}/);
});

test('a hostile text is neither a pattern nor a burden', () => {
  expect(say("'{2}' is in use by $&")).toBe('“{2}”正被 $& 使用');
  const chain = `${'a of '.repeat(100)}no such words`;
  expect(translator(catalog)(chain)).toContain('no such words');
  expect(say('a of '.repeat(100_000))).toHaveLength(500_000);
});

test('each translation has the values of its message, and no others', () => {
  const names = (text: string): string[] => [...new Set([...text.matchAll(/\{(\w+)\*?\}/g)].map(([, name = '']) => name))].toSorted();
  const entries = [...catalog.matchAll(/^msgid "(.+)"\nmsgstr "(.+)"$/gm)];
  expect(entries.length).toBeGreaterThan(1000);
  // A value that is joined to a word is its plural, which Chinese does not have.
  const isPlural = (id: string, name: string): boolean => new RegExp(`[a-z]\\{${name}\\}`).test(id);
  const wrong = entries.filter(([, id = '', translation = '']) => {
    const kept = names(translation);
    return names(id).filter((name) => kept.includes(name) || !isPlural(id, name)).join() !== kept.join();
  });
  expect(wrong.map(([entry]) => entry)).toEqual([]);
});
