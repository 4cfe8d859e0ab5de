import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { propertiesZh } from '../../main/web/messages/properties-zh.ts';

interface Document {
  components: { schemas: Record<string, { properties: object } | undefined> };
}

test('every property is translated', () => {
  const { schemas } = (JSON.parse(readFileSync('../../docs/reference/openapi.json', 'utf8')) as Document).components;
  const names = ['VolumePropertyValues', 'PoolPropertyValues'].flatMap((schema) => Object.keys(schemas[schema]?.properties ?? {}));
  expect(new Set(Object.keys(propertiesZh))).toEqual(new Set(names));
  for (const name of names) {
    expect(propertiesZh[name], name).toMatch(/\p{Script=Han}/u);
  }
});
