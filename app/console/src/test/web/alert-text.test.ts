import { expect, test } from 'vitest';
import { adviceOf } from '../../main/web/alert-text.ts';
import type { Alert } from '../../main/web/api/model.ts';
import { actionName, named } from '../../main/web/audit-actions.ts';
import { en } from '../../main/web/messages/en.ts';

const ALERT: Alert = {
  id: '1',
  rule: 'SnapshotFull',
  state: 'firing',
  severity: 'warning',
  status: 'warning',
  system: 'db1',
  subject: null,
  object: 'vg0/before',
  detail: 'At 100 % the snapshot becomes invalid. Why: many writes.',
  problem: {
    code: 'snapshot-full',
    severity: 'warning',
    subject: 'vg0/before',
    arguments: {},
    title: 'Snapshot vg0/before on db1 has used 71.2 % of its store',
    detail: 'many writes',
    remedies: [
      {
        kind: 'manual',
        action: 'diagnose',
        arguments: {},
        text: 'lvextend -L +1G vg0/before',
        command: 'lvextend -L +1G vg0/before',
      },
      {
        kind: 'manual',
        action: 'diagnose',
        arguments: {},
        text: 'Or remove it if it is no longer needed.',
        command: '',
      },
    ],
  },
  remedies: [],
  summary: '',
  next: [],
  since: '2026-12-20T08:00:00Z',
  silencedBy: null,
  value: 0.712,
  labels: { host: 'db1', vg: 'vg0', lv: 'before', pool: '' },
};

test('the command of a remedy is not repeated among the advice', () => {
  const remedy = {
    id: '1',
    action: 'extend',
    change: null,
    volume: null,
    sizeBytes: 1,
    policy: null,
    command: 'lvextend -L +1G vg0/before',
  } as const;
  expect(adviceOf({ ...ALERT, remedies: [remedy] }).map(({ text }) => text)).toEqual([
    'Or remove it if it is no longer needed.',
  ]);
});

test('what was done is said in words, and of what by its name', () => {
  expect(actionName('volume.rollback', en)).toBe('Roll back a volume');
  expect(actionName('begin.snapshot.create', en)).toBe('Take a snapshot: started');
  expect(actionName('moon.land', en)).toBe('moon.land');
  expect(named('volumes/mail/rollback')).toBe('mail');
  expect(named('systems/db1/volumes/home')).toBe('db1 / home');
  expect(named('systems/local/volumes/home')).toBe('home');
  expect(named('07da8d60-6630-33b6-8c21-3701fe345f1d, 17da8d60-6630-33b6-8c21-3701fe345f1d')).toBe('');
  expect(named('vg0/home')).toBe('vg0/home');
  expect(named('07da8d60-6630-33b6-8c21-3701fe345f1d')).toBe('');
  expect(named('00000a-f738-9d28-2073-0b90-01a9-6d4e76')).toBe('');
});
