import { expect, test } from 'vitest';
import type { LineageNode } from '../../main/web/lineage.ts';
import { lineage, nameNow, relatives, safeOnHost } from '../../main/web/lineage.ts';

let clock = 0;

function made(uuid: string, kind: 'volume' | 'clone' | 'snapshot', originUuid: string | null) {
  clock += 60_000;
  return { uuid, originUuid, isSnapshot: kind === 'snapshot', createdAt: new Date(clock).toISOString() };
}

const db = made('db', 'volume', null);
const monday = made('monday', 'snapshot', 'db');
const trial = made('trial', 'clone', 'monday');
const tuesday = made('tuesday', 'snapshot', 'db');
const trialDone = made('trial-done', 'snapshot', 'trial');
const other = made('other', 'volume', null);
const orphan = made('orphan', 'clone', 'gone');
const all = [trialDone, other, tuesday, trial, monday, db, orphan];

const drawn = ({ volume, children }: LineageNode<typeof db>): unknown[] => [volume.uuid, ...children.map(drawn)];

test('everybody in a family sees the same tree, oldest first', () => {
  const expected = ['db', ['monday', ['trial', ['trial-done']]], ['tuesday']];
  for (const name of ['db', 'monday', 'trial', 'tuesday', 'trial-done']) {
    const family = lineage(all, name);
    expect(family && drawn(family), name).toEqual(expected);
  }
});

test('what has lost its origin is the first of its family', () => {
  const family = lineage(all, 'orphan');
  expect(family && drawn(family)).toEqual(['orphan']);
  expect(lineage(all, 'nobody')).toBeNull();
});

test('origins that go round in a circle end somewhere', () => {
  const circle = [made('a', 'clone', 'b'), made('b', 'clone', 'a')];
  const family = lineage(circle, 'a');
  expect(family && drawn(family)).toEqual(['b', ['a']]);
});

test('a volume can become any snapshot of its family, its own and the newest first', () => {
  expect(relatives(all, db).map((each) => each.uuid)).toEqual(['tuesday', 'monday', 'trial-done']);
  expect(relatives(all, trial).map((each) => each.uuid)).toEqual(['trial-done', 'tuesday', 'monday']);
  expect(relatives(all, other)).toEqual([]);
});

test('a snapshot is named after its origin and the minute', () => {
  expect(nameNow('db', new Date(2026, 0, 5, 7, 3))).toBe('db-2026-01-05-0703');
});

test('a proposed name is none that Proxmox takes for its own', () => {
  expect(safeOnHost('vm-100-disk-0-copy')).toBe('lumeo-vm-100-disk-0-copy');
  expect(safeOnHost('vm-images-copy')).toBe('vm-images-copy');
});
