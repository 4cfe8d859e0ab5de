import { expect, test, vi } from 'vitest';
import { addressOf, commandOn, driveOf, levelOf } from '../../main/web/storage.ts';

vi.mock('../../main/web/router.tsx', () => ({})); // it needs a window

test('an address can be pasted into any shell on the server', () => {
  const monday = { name: 'monday', path: 'vg0/monday', origin: 'home', isSnapshot: true };
  expect(addressOf({ name: 'db1', location: 'root@db1' }, monday)).toBe('db1:vg0/home@monday');
  expect(addressOf({ name: 'local', location: '/srv/my pool' }, { ...monday, isSnapshot: false })).toBe("'/srv/my pool:vg0/monday'");
});

test('a command names the configuration that gives a system its name', () => {
  const commandOptions = ['--config', '/srv/my lumeo.yaml'];
  expect(commandOn({ location: 'lumeofs', commandOptions }, 'lumeo ls east:')).toBe("lumeo ls east: --config '/srv/my lumeo.yaml'");
  expect(commandOn({ location: '/srv/pool', commandOptions }, 'lumeo ls /srv/pool:')).toBe('lumeo ls /srv/pool:');
});

test("QEMU's option is that of 'lumeo volume export'", () => {
  expect(driveOf('nbd://a/db', { isReadOnly: false })).toBe(
    '-drive file=nbd://a/reconnect/db,file.reconnect-delay=600,format=raw,if=virtio,discard=unmap',
  );
  expect(driveOf('rbd:rbd/a,b@monday', { isReadOnly: true })).toBe('-drive file=rbd:rbd/a,,b@monday,format=raw,if=virtio,readonly=on');
  expect(driveOf('nbd+unix:///db?socket=/s', { isReadOnly: false })).toBe(
    "-drive 'file=nbd+unix:///reconnect/db?socket=/s,file.reconnect-delay=600,format=raw,if=virtio,discard=unmap'",
  );
});

test('a bar changes its color at the thresholds of the alerts', () => {
  const levels = [0.79, 0.8, 0.9].map((share) => levelOf(share, { warning: 0.8, critical: 0.9 }));
  expect(levels).toEqual([null, 'warning', 'critical']);
  expect(levelOf(1, null)).toBeNull();
});
