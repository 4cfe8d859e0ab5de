import { readdirSync, readFileSync } from 'node:fs';
import { parseSync, Visitor } from 'vite';
import { expect, test } from 'vitest';
import catalog from '../../main/web/messages/server-zh.json';

const SOURCES = 'src/main/web';
const files = readdirSync(SOURCES, { recursive: true, encoding: 'utf8' }).filter((file) => /\.tsx?$/.test(file));

/** The strings, templates and JSX texts of a file. A gap in a template is `{}`. */
function textsOf(file: string): string[] {
  const texts: string[] = [];
  new Visitor({
    Literal: ({ value }) => void (typeof value === 'string' && texts.push(value)),
    TemplateLiteral: ({ quasis }) => void texts.push(quasis.map(({ value }) => value.raw).join('{}')),
    JSXText: ({ value }) => void texts.push(value),
  }).visit(parseSync(file, readFileSync(`${SOURCES}/${file}`, 'utf8')).program);
  return texts;
}

test('Chinese messages use full-width punctuation', () => {
  const chinese = files
    .filter((file) => file.endsWith('zh.ts'))
    .flatMap(textsOf)
    .concat(Object.values(catalog).flatMap((section) => Object.values<string>(section)));
  expect(chinese.length).toBeGreaterThan(1000);
  const halfWidth = /\p{Script=Han}[,.:;?!()"]|[,;?!()"]\p{Script=Han}|[,.:;] |[，。：；] /u;
  expect(chinese.filter((text) => /\p{Script=Han}/u.test(text) && halfWidth.test(text))).toEqual([]);
});

test('the punctuation between texts comes from the messages', () => {
  const found = files
    .filter((file) => !file.startsWith('messages/'))
    .flatMap((file) =>
      textsOf(file)
        .map((text) => `${file} ${JSON.stringify(text)}`)
        .filter((line) => /("|\{\})([,.:;]( |\\n)| \()/.test(line)),
    );
  expect(found).toEqual([]);
});
