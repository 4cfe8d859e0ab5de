import { expect, test } from 'vitest';
import { en } from '../../main/web/messages/en.ts';
import { zh } from '../../main/web/messages/zh.ts';

const GAPS = ['①', '②', '③'];

/** Every sentence with where it stands, its gaps filled with signs. */
function sentences(words: object, place = ''): [string, string][] {
  return Object.entries(words).flatMap(([key, value]): [string, string][] => {
    if (typeof value === 'object') {
      return sentences(value as object, `${place}${key}.`);
    }
    const said = typeof value === 'function' ? (value as (...gaps: string[]) => string)(...GAPS) : String(value);
    return [[place + key, said]];
  });
}

// That none is missing the compiler knows.
test('every sentence is in Chinese, and tells the same things', () => {
  const chinese = new Map(sentences(zh));
  const english = sentences(en).filter(([place]) => !place.startsWith('marks.'));
  expect(english.length).toBeGreaterThan(250);
  for (const [place, sentence] of english) {
    const translated = chinese.get(place) ?? '';
    expect(translated, place).toMatch(/\p{Script=Han}|^① \/ ②$|^①“②”$/u);
    expect(
      GAPS.filter((gap) => translated.includes(gap)),
      place,
    ).toEqual(GAPS.filter((gap) => sentence.includes(gap)));
  }
});
