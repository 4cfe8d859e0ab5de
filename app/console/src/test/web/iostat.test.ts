import { expect, test } from 'vitest';
import type { IoRow } from '../../main/web/api/model.ts';
import { latency } from '../../main/web/format.ts';
import { busiest, loadOf, withGaps } from '../../main/web/iostat.ts';

function rates(perSecond: number | null, bytesPerSecond: number, meanSeconds: number | null = null): IoRow['read'] {
  return { perSecond, bytesPerSecond, meanSeconds, p99Seconds: null };
}

function row(name: string, fields: Partial<IoRow>): IoRow {
  const unknown = { read: null, write: null, flush: null, throttledRatio: null, oldestPendingSeconds: null };
  return { kind: 'volume', uuid: name, poolUuid: 'pool', name, detail: '', ...unknown, ...fields };
}

test('a line is interrupted where samples are missing', () => {
  expect(
    withGaps(
      [
        [60, 1],
        [120, 2],
        [600, 3],
      ],
      60,
    ),
  ).toEqual([
    [60, 1],
    [120, 2],
    [180, null],
    [600, 3],
  ]);
});

test('latency is weighted by requests, and unknown figures stay unknown', () => {
  expect(loadOf(row('db', { read: rates(3, 10, 1), flush: rates(1, 0, 5) }))).toEqual({
    iops: 4,
    bytesPerSecond: 10,
    latency: 2,
    stall: null,
  });
  expect(loadOf(row('job', { read: rates(null, 10) }))).toEqual({
    iops: null,
    bytesPerSecond: 10,
    latency: null,
    stall: null,
  });
});

test('a hanging volume comes first, and idle ones and other pools are left out', () => {
  const rows = [
    row('idle', { read: rates(0, 0), oldestPendingSeconds: 0.01 }),
    row('light', { read: rates(1, 10) }),
    row('heavy', { write: rates(1, 900) }),
    row('hanging', { read: rates(0, 0), oldestPendingSeconds: 30 }),
    row('elsewhere', { read: rates(1, 999), poolUuid: 'other' }),
    row('backup', { read: rates(null, 50), kind: 'job' }),
  ];
  expect(busiest(rows, 'pool', 'volume').map(({ name }) => name)).toEqual(['hanging', 'heavy', 'light']);
  expect(busiest(rows, 'pool', 'job').map(({ name }) => name)).toEqual(['backup']);
});

test('latencies have three digits and a fitting unit', () => {
  expect([null, 0, 0.000_042, 0.000_999_9, 0.012_34, 12].map(latency)).toEqual([
    '–',
    '0 s',
    '42 µs',
    '1 ms',
    '12.3 ms',
    '12 s',
  ]);
});
