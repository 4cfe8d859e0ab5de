import { expect, test, vi } from 'vitest';
import { addressOf, driveOf, levelOf } from '../../main/web/storage.ts';

vi.mock('../../main/web/router.tsx', () => ({})); // it needs a window

test('an address means the same in a command', () => {
  const pool = { name: 'local', address: '/srv/pool', served: true };
  const db1 = { name: 'db1', address: 'db1', served: false };
  expect(addressOf([pool], 'local', 'pool')).toBe('pool');
  expect(addressOf([pool, db1], 'local', 'pool')).toBe('/srv/pool:pool');
  expect(addressOf([db1], 'db1', 'vg0/home')).toBe('db1:vg0/home');
});

test("QEMU's option is that of 'lumeo volume export'", () => {
  expect(driveOf('nbd://a/db', { uuid: '12', isReadOnly: false })).toBe(
    '-drive file=nbd://a/reconnect/12,file.reconnect-delay=2147483647,format=raw,if=virtio,discard=unmap',
  );
  expect(driveOf('rbd:rbd/a,b@monday', { uuid: '12', isReadOnly: true })).toBe(
    '-drive file=rbd:rbd/a,,b@monday,format=raw,if=virtio,readonly=on',
  );
  expect(driveOf('nbd+unix:///db?socket=/s', { uuid: '12', isReadOnly: false })).toBe(
    "-drive 'file=nbd+unix:///reconnect/12?socket=/s,file.reconnect-delay=2147483647,format=raw,if=virtio,discard=unmap'",
  );
});

test('a bar changes its color at the thresholds of the alerts', () => {
  const levels = [0.79, 0.8, 0.9].map((share) => levelOf(share, { warning: 0.8, critical: 0.9 }));
  expect(levels).toEqual([null, 'warning', 'critical']);
  expect(levelOf(1, null)).toBeNull();
});
