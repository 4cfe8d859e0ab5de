import { expect, test } from 'vitest';
import { difference, outcomeOf, zonesOf } from '../../main/web/cluster.ts';

test('zones hold only datanodes, and are in the order in which people count', () => {
  const zones = zonesOf([
    { role: 'master', zone: null },
    { role: 'datanode', zone: 'rack-10' },
    { role: 'datanode', zone: 'rack-2' },
    { role: 'datanode', zone: 'rack-10' },
  ]);
  expect(zones.map(([zone, nodes]) => `${zone}: ${nodes.length}`)).toEqual(['rack-2: 1', 'rack-10: 2']);
});

test('a disk with the only replica loses data, however much room the others have', () => {
  expect(outcomeOf({ extents: 2, onlyReplicas: 1, repairable: true })).toBe('lost');
  expect(outcomeOf({ extents: 2, onlyReplicas: 0, repairable: true })).toBe('repaired');
  expect(outcomeOf({ extents: 2, onlyReplicas: 0, repairable: false })).toBe('degraded');
  expect(outcomeOf({ extents: 0, onlyReplicas: 0, repairable: false })).toBe('untouched');
});

test('a change of size has its sign', () => {
  expect([1024, 0, -1024].map(difference)).toEqual(['+1 KiB', '0 B', '−1 KiB']);
});
