import { useEffect, useRef, useState } from 'react';
import { useResource } from '../api/live.ts';
import type { Migration, MigrationResult, Task, Volume } from '../api/model.ts';
import { usePolled } from '../api/polled.ts';
import { change } from '../api/request.ts';
import { bytes } from '../format.ts';
import type { Closing } from '../components/dialog.tsx';
import { Check, Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Section } from '../components/page.tsx';
import type { Tone } from '../components/widgets.tsx';
import { Command, Fact, Facts, State, Time } from '../components/widgets.tsx';
import { changed, work } from '../components/task.tsx';
import { Link, to } from '../router.tsx';
import type { Located } from '../storage.ts';
import { useAddress, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { Suggested } from '../components/suggested.tsx';

/** The components of the volume page that migrate a volume in use to another pool. */

interface Of {
  volume: Located<Volume>;
}

const TONES: Record<Migration['state'], Tone> = {
  copying: 'busy',
  finishing: 'busy',
  paused: 'warning',
  unknown: 'warning',
};
const WAIT_SECONDS = 600;

function useMigration({ uuid }: Volume): Migration | undefined {
  return useResource<Migration[]>('/migrations').data?.find(({ volume }) => volume === uuid);
}

export function MoveButton({ volume }: Of) {
  const { t } = useMessages();
  const isMoving = useMigration(volume) !== undefined;
  return (
    volume.kind === 'thin' &&
    !isMoving && (
      <Opener
        label={t.migration.move}
        needs="administrator"
        dialog={(onClose) => <Start volume={volume} onClose={onClose} />}
      />
    )
  );
}

function Start({ volume, onClose }: Of & Closing) {
  const { t } = useMessages();
  const address = useAddress();
  const pools = useStorage('pools').data?.filter(({ thin, uuid }) => thin && uuid !== volume.poolUuid) ?? [];
  // No default: the user must choose the destination.
  const [chosen, setChosen] = useState('');
  const [name, setName] = useState(volume.name);
  const pool = pools.find(({ uuid }) => uuid === chosen);
  const start = async (): Promise<void> => {
    await change('POST', '/migrations', {
      system: volume.system,
      volume: volume.uuid,
      to: pool?.system,
      pool: pool?.uuid,
      name,
    });
    await changed();
  };
  return (
    <Dialog
      title={t.changes.of(t.migration.move, volume.name)}
      action={t.migration.start}
      isReady={pool !== undefined && name !== ''}
      onDo={start}
      onClose={onClose}
    >
      <p>{t.migration.startAbout}</p>
      <Choice
        label={t.recovery.target}
        value={chosen}
        onChange={setChosen}
        of={pools.map((each) => [each.uuid, address(each.system, each.path)])}
      />
      <TextField label={t.migration.name} value={name} onChange={setName} />
      <p className="hint">{t.recovery.otherTargets}</p>
      <Suggested task="migrate" system={volume.system} name={volume.uuid} />
    </Dialog>
  );
}

/** Shows a running migration, and afterwards the volume's new location while the task is retained. */
export function Moving({ volume }: Of) {
  const migration = useMigration(volume);
  const moved = useResource<Task[]>('/tasks?verb=migration.finish&state=done')
    .data?.map(({ result }) => result as MigrationResult | null)
    .find((result) => result?.oldUuid === volume.uuid);
  return migration ? <UnderWay migration={migration} name={volume.name} /> : moved && <Moved moved={moved} />;
}

function UnderWay({ migration, name }: { migration: Migration; name: string }) {
  const { t } = useMessages();
  usePolled('/migrations');
  const actions = (
    <>
      <Opener
        label={t.migration.finish}
        style="primary"
        dialog={(onClose) => <Finish migration={migration} name={name} onClose={onClose} />}
      />
      <Opener
        label={t.migration.cancel}
        dialog={(onClose) => <Cancel migration={migration} name={name} onClose={onClose} />}
      />
    </>
  );
  return (
    <Section title={t.migration.movesTo(migration.to)} about={t.migration.about} actions={actions}>
      <Facts>
        <Fact name={t.state}>
          <State tone={TONES[migration.state]}>{t.migration.states[migration.state]}</State>
        </Fact>
        <Fact name={t.migration.copiedUpTo}>
          <Time at={migration.copiedUpTo} />
        </Fact>
        <Fact name={t.migration.remaining}>{bytes(migration.pendingBytes)}</Fact>
      </Facts>
    </Section>
  );
}

interface EndProps extends Closing {
  migration: Migration;
  name: string;
}

/** Finishing and canceling both wait for a running transfer, so they run as tasks. */
function useEnd({ id }: Migration): (how: string) => Promise<void> {
  const isOpen = useRef(true);
  useEffect(() => {
    isOpen.current = true;
    return () => void (isOpen.current = false);
  }, []);
  return (how) => work('POST', `${to('migrations', id)}/${how}`, undefined, isOpen).then(changed);
}

function Finish({ migration, name, onClose }: EndProps) {
  const { t } = useMessages();
  const [waits, setWaits] = useState(false);
  const end = useEnd(migration);
  const finish = (): Promise<void> => end(waits ? `finish?waitSeconds=${WAIT_SECONDS}` : 'finish');
  return (
    <Dialog title={t.changes.of(t.migration.finish, name)} action={t.migration.finish} onDo={finish} onClose={onClose}>
      <p>{t.migration.finishAbout(migration.to)}</p>
      <Check label={t.migration.wait} value={waits} onChange={setWaits} />
    </Dialog>
  );
}

function Cancel({ migration, name, onClose }: EndProps) {
  const { t } = useMessages();
  const end = useEnd(migration);
  const mayHaveMoved = migration.state === 'finishing' || migration.state === 'unknown';
  return (
    <Dialog
      title={t.changes.of(t.migration.cancel, name)}
      action={t.migration.cancel}
      onDo={() => end('cancel')}
      onClose={onClose}
    >
      <p>{mayHaveMoved ? t.migration.cancelLateAbout : t.migration.cancelAbout}</p>
    </Dialog>
  );
}

function Moved({ moved }: { moved: MigrationResult }) {
  const { t } = useMessages();
  const link = moved.system !== null && (
    <Link href={to('volumes', moved.system, moved.uuid)}>{t.migration.showNew}</Link>
  );
  return (
    <Section title={t.migration.moved} about={t.migration.movedAbout} actions={link}>
      <Facts>
        <Fact name={t.migration.newAddress}>
          <Command text={moved.volume} />
        </Fact>
        {moved.address !== null && (
          <Fact name={t.volumes.forMachine}>
            <Command text={moved.address} />
          </Fact>
        )}
      </Facts>
      {moved.notes.map((note) => (
        <p key={note} className="hint" lang="en">
          {note}
        </p>
      ))}
    </Section>
  );
}
