import { expect, test } from 'vitest';
import { aboutNode, difference, outcomeOf, withoutAlert, zonesOf } from '../../main/web/cluster.ts';
import { statusOf } from '../../main/web/status.ts';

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
  expect(outcomeOf({ extents: 2, remainingBytes: 0, onlyReplicas: 1, repairable: true })).toBe('lost');
  expect(outcomeOf({ extents: 2, remainingBytes: 0, onlyReplicas: 0, repairable: true })).toBe('repaired');
  expect(outcomeOf({ extents: 2, remainingBytes: 0, onlyReplicas: 0, repairable: false })).toBe('degraded');
  expect(outcomeOf({ extents: 0, remainingBytes: 0, onlyReplicas: 0, repairable: false })).toBe('untouched');
});

test('a node is as bad as the worst alert about it or its disks', () => {
  const alerts = [
    { subject: null, object: 'd1', severity: 'info' },
    { subject: null, object: 'd10', severity: 'critical' },
    { subject: null, object: 'd2/disk-1', severity: 'warning' },
    { subject: 'uuid', object: 'd3', severity: 'critical' },
  ] as const;
  expect(['d1', 'd10', 'd2', 'd3'].map((node) => statusOf(aboutNode([...alerts], node)))).toEqual([
    'ok',
    'critical',
    'warning',
    'ok',
  ]);
});

test('a change of size has its sign', () => {
  expect([1024, 0, -1024].map(difference)).toEqual(['+1 KiB', '0 B', '−1 KiB']);
});

test('a problem of the masters is shown only until it has an alert', () => {
  const problems = [
    { code: 'datanode-down', subject: 'd1' },
    { code: 'datanode-down', subject: 'd2' },
    { code: 'extents-unreadable', subject: '' },
  ] as const;
  const codes = { 'datanode-down': 'node-down', 'extents-unreadable': 'data-unavailable' };
  const alerts = [
    { object: 'd1', problem: { code: 'node-down' } },
    { object: 'd2', problem: { code: 'wal-async' } },
    { object: 'pool', problem: { code: 'data-unavailable' } },
  ];
  expect(withoutAlert([...problems], codes, [])).toEqual(problems);
  expect(withoutAlert([...problems], codes, alerts)).toEqual([problems[1]]);
});
