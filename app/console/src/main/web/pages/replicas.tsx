import { useState } from 'react';
import { useResource } from '../api/live.ts';
import type { Replica, System, Volume } from '../api/model.ts';
import { count } from '../format.ts';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Opener, TextField } from '../components/dialog.tsx';
import { Section } from '../components/page.tsx';
import { PlanDialog } from '../components/plan-dialog.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { Time } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import type { Located } from '../storage.ts';
import { at, pathOf, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

/** The replicas of other systems' volumes: their table, promotion and failback. */

interface Of {
  volume: Located<Volume>;
}

/** Lists the replicas on a system, or in the pool with this UUID. It shows nothing if there are none. */
export function Replicas({ system, pool }: { system: string; pool?: string }) {
  const { t, language } = useMessages();
  const replicas =
    useResource<Replica[]>(at(system, 'replicas')).data?.filter(({ poolUuid }) => (pool ?? poolUuid) === poolUuid) ??
    [];
  const promotion = (replica: Replica) =>
    replica.promoted === null ? (
      <Opener
        label={t.replicas.promote}
        of={replica.from}
        dialog={(onClose) => <Promote system={system} replica={replica} onClose={onClose} />}
      />
    ) : (
      <Link href={to('volumes', system, replica.promoted)}>{replica.promoted}</Link>
    );
  const columns: Column<Replica>[] = [
    { key: 'name', title: t.kinds.volume, show: (each) => each.volume, by: (each) => each.volume },
    { key: 'from', title: t.replicas.from, show: (each) => each.from, by: (each) => each.from },
    {
      key: 'copies',
      title: t.replicas.copies,
      show: (each) => count(each.copies, language),
      by: (each) => each.copies,
      isNumber: true,
      isExtra: true,
    },
    { key: 'upTo', title: t.migration.copiedUpTo, show: (each) => <Time at={each.upTo} />, by: (each) => each.upTo },
    { key: 'promoted', title: t.replicas.promotedAs, show: promotion },
  ];
  return (
    replicas.length > 0 && (
      <Section title={t.replicas.title} about={t.replicas.about}>
        <Table label={t.replicas.title} rows={replicas} columns={columns} id={(each) => each.newest} isPart />
      </Section>
    )
  );
}

function Promote({ system, replica, onClose }: { system: string; replica: Replica } & Closing) {
  const { t } = useMessages();
  const [name, setName] = useState(replica.volume);
  return (
    <PlanDialog
      title={t.changes.of(t.replicas.promote, replica.volume)}
      action={t.replicas.promote}
      wish={
        name === '' ? null : { method: 'POST', path: at(system, 'replicas', replica.newest, 'promote'), body: { name } }
      }
      isLong
      onClose={onClose}
    >
      <p>{t.replicas.promoteAbout}</p>
      <TextField label={t.name} value={name} onChange={setName} />
    </PlanDialog>
  );
}

export function FailBackButton({ volume }: Of) {
  const { t } = useMessages();
  return (
    volume.promotedFor !== null && (
      <Opener
        label={t.replicas.failBack}
        needs="administrator"
        dialog={(onClose) => <FailBack volume={volume} onClose={onClose} />}
      />
    )
  );
}

function FailBack({ volume, onClose }: Of & Closing) {
  const { t } = useMessages();
  const systems = useResource<System[]>('/systems').data?.filter(({ name }) => name !== volume.system) ?? [];
  // No default: the user must choose the destination.
  const [system, setSystem] = useState('');
  const [chosenPool, setChosenPool] = useState('');
  const pools = useStorage('pools', system).data?.filter(({ thin }) => thin) ?? [];
  const pool = pools.find(({ uuid }) => uuid === chosenPool);
  const needsPool = pools.length > 1;
  const isComplete = system !== '' && (!needsPool || pool !== undefined);
  return (
    <PlanDialog
      title={t.changes.of(t.replicas.failBack, volume.name)}
      action={t.replicas.failBack}
      wish={
        isComplete ? { method: 'POST', path: `${pathOf(volume)}/failback`, body: { system, pool: pool?.uuid } } : null
      }
      isLong
      onClose={onClose}
    >
      <p>{t.replicas.failBackAbout}</p>
      <Choice
        label={t.replicas.system}
        hint={t.replicas.otherSystems}
        value={system}
        onChange={setSystem}
        of={systems.map(({ name, address }) => [name, address])}
      />
      {needsPool && (
        <Choice
          label={t.pool}
          value={chosenPool}
          onChange={setChosenPool}
          of={pools.map(({ uuid, path }) => [uuid, path])}
        />
      )}
    </PlanDialog>
  );
}
