import { useState } from 'react';
import type { Pool, Schemas } from '../api/model.ts';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Dialog, Opener } from '../components/dialog.tsx';
import { work } from '../components/task.tsx';
import { useSession } from '../session.tsx';
import type { Located } from '../storage.ts';
import { at } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { Suggested } from '../components/suggested.tsx';

type Mode = Schemas['ScrubReport']['mode'];

const MODES: Mode[] = ['check', 'repair', 'repair-copies', 'accept'];

const isRisky = (mode: Mode): boolean => mode === 'repair-copies' || mode === 'accept';

/** Verifies the data of a pool, and repairs it. */
export function ScrubPool({ pool }: { pool: Located<Pool> }) {
  const { t } = useMessages();
  return (
    pool.capabilities.includes('scrub') && (
      <Opener label={t.scrub.action} dialog={(onClose) => <ScrubDialog pool={pool} onClose={onClose} />} />
    )
  );
}

/** Resets the error counts of a pool's disk, if it has any. */
export function ClearDiskErrors({ pool }: { pool: Located<Pool> }) {
  const { t } = useMessages();
  const { reads = 0, writes = 0, flushes = 0 } = pool.ioErrors ?? {};
  const clear = (): Promise<null> =>
    work('POST', at(pool.system, 'pools', pool.uuid, 'clear-errors'), undefined, { current: false });
  const dialog = (onClose: Closing['onClose']) => (
    <Dialog
      title={t.changes.of(t.diskErrors.clear, pool.name)}
      action={t.diskErrors.clear}
      onClose={onClose}
      onDo={clear}
    >
      <p>{t.diskErrors.counts(reads, writes, flushes)}</p>
      <p>{t.diskErrors.about}</p>
      <Suggested task="move-pool" system={pool.system} />
    </Dialog>
  );
  return reads + writes + flushes > 0 && <Opener label={t.diskErrors.clear} dialog={dialog} />;
}

function ScrubDialog({ pool, onClose }: Closing & { pool: Located<Pool> }) {
  const { t } = useMessages();
  const isAdministrator = useSession().may('administrator');
  const [mode, setMode] = useState<Mode>('check');
  const modes = MODES.filter(
    (each) =>
      (isAdministrator || !isRisky(each)) && (pool.capabilities.includes('repair-data') || !each.startsWith('repair')),
  );
  const start = (): Promise<null> =>
    work('POST', at(pool.system, 'pools', pool.uuid, 'scrub'), { mode }, { current: false });
  return (
    <Dialog
      title={t.changes.of(t.scrub.action, pool.name)}
      action={t.scrub.action}
      confirm={isRisky(mode) ? pool.name : undefined}
      onClose={onClose}
      onDo={start}
    >
      <p>{t.scrub.about}</p>
      <Choice
        label={t.scrub.mode}
        hint={t.scrub.hints[mode]}
        value={mode}
        onChange={setMode}
        of={modes.map((each) => [each, t.scrub.modes[each]])}
      />
    </Dialog>
  );
}
