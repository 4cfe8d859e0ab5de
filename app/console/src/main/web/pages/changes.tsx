import { useState } from 'react';
import type { Pool, Volume } from '../api/model.ts';
import { bytes, moment, parseBytes } from '../format.ts';
import { nameNow, safeOnHost } from '../lineage.ts';
import { ExclusiveSpaceStatus, wouldFree } from '../components/exclusive-space.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Check, Choice, TextField } from '../components/dialog.tsx';
import { PlanDialog } from '../components/plan-dialog.tsx';
import { go, to } from '../router.tsx';
import type { Located } from '../storage.ts';
import { at, pathOf, useAddress, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { EffectOf, canExplain } from './explanation.tsx';
import { PropertyFields, changedValues } from './properties.tsx';

/** The dialogs that change volumes, snapshots and pools, the same for every system. */

type OfVolume = Closing & { volume: Located<Volume> };

export function CreateVolume({ onClose }: Closing) {
  const { t } = useMessages();
  const address = useAddress();
  const pools = useStorage('pools').data ?? [];
  const [chosen, setChosen] = useState('');
  const [name, setName] = useState('');
  const [size, setSize] = useState('10 GiB');
  const [encrypted, setEncrypted] = useState(false);
  const [keyFile, setKeyFile] = useState('');
  const [given, setGiven] = useState<Record<string, string>>({});
  const idOf = (each: Located<Pool>): string => `${each.system}:${each.uuid}`;
  const pool = chosen ? pools.find((each) => idOf(each) === chosen) : (pools.find(({ thin }) => thin) ?? pools[0]);
  const sizeBytes = parseBytes(size);
  const declared = pool?.volumeProperties ?? [];
  const hostHasKey = pool?.capabilities.includes('host-encryption');
  const encryption = encrypted ? { encrypted, ...(hostHasKey && keyFile ? { keyFile } : {}) } : {};
  const body = { name, pool: pool?.uuid, sizeBytes, ...encryption, properties: changedValues(declared, {}, given) };
  return (
    <PlanDialog
      title={t.volumes.create}
      action={t.create}
      wish={pool && name && sizeBytes ? { method: 'POST', path: at(pool.system, 'volumes'), body } : null}
      onClose={onClose}
      leave={(uuid) => go(to('volumes', pool?.system ?? '', uuid))}
    >
      {(pools.length > 1 || chosen) && (
        <Choice
          label={t.pool}
          value={pool ? idOf(pool) : chosen}
          onChange={setChosen}
          of={pools.map((each) => [idOf(each), address(each.system, each.path)])}
        />
      )}
      <TextField label={t.name} value={name} onChange={setName} />
      <TextField
        label={t.size}
        value={size}
        onChange={setSize}
        hint={t.volumes.sizeHint}
        error={sizeBytes ? null : t.sizeError}
      />
      <Check label={t.volumes.encrypt} value={encrypted} onChange={setEncrypted} />
      {encrypted &&
        (hostHasKey ? (
          <TextField label={t.volumes.keyFile} value={keyFile} onChange={setKeyFile} />
        ) : (
          <p>{t.volumes.keyAtMount}</p>
        ))}
      <PropertyFields
        of={declared}
        values={given}
        onChange={(property, text) => setGiven({ ...given, [property]: text })}
      />
    </PlanDialog>
  );
}

export function canSnapshot({ capabilities }: Volume): boolean {
  return capabilities.includes('thin-snapshot') || capabilities.includes('classic-snapshot');
}

export function TakeSnapshot({ choices, onClose }: Closing & { choices: Located<Volume>[] }) {
  const { t } = useMessages();
  const address = useAddress();
  // A concurrently deleted volume stays selected, so the server reports an error instead of using another one.
  const [volume, setVolume] = useState(choices[0]);
  const [typed, setName] = useState<string | null>(null);
  const [percent, setPercent] = useState('100');
  const [now] = useState(() => new Date());
  if (!volume) {
    return null;
  }
  const name = typed ?? safeOnHost(nameNow(volume.name, now));
  const needsStore = !volume.capabilities.includes('thin-snapshot');
  // Read-only, as in the CLI, because only read-only snapshots can be copied.
  const body = { name, origin: volume.uuid, readOnly: true, ...(needsStore ? { storePercent: Number(percent) } : {}) };
  return (
    <PlanDialog
      title={t.snapshots.takeOf(volume.name)}
      action={t.snapshots.take}
      wish={name && /^\d+$/.test(percent) ? { method: 'POST', path: at(volume.system, 'snapshots'), body } : null}
      onClose={onClose}
    >
      {choices.length > 1 && (
        <Choice
          label={t.volume}
          value={pathOf(volume)}
          onChange={(path) => setVolume(choices.find((each) => pathOf(each) === path))}
          of={choices.map((each) => [pathOf(each), address(each.system, each.path)])}
        />
      )}
      <TextField label={t.name} value={name} onChange={setName} />
      {needsStore && (
        <TextField label={t.changes.store} hint={t.changes.storeHint} value={percent} onChange={setPercent} />
      )}
      <EffectOf volume={volume} actions={['snapshot']} />
    </PlanDialog>
  );
}

export function Clone({ volume, onClose }: OfVolume) {
  const { t } = useMessages();
  const [name, setName] = useState(safeOnHost(`${volume.name}-clone`));
  return (
    <PlanDialog
      title={t.changes.of(t.changes.clone, volume.name)}
      action={t.changes.clone}
      wish={name ? { method: 'POST', path: at(volume.system, 'volumes'), body: { name, origin: volume.uuid } } : null}
      onClose={onClose}
      leave={(uuid) => go(to('volumes', volume.system, uuid))}
    >
      <TextField label={t.name} value={name} onChange={setName} />
      <EffectOf volume={volume} actions={['thin-clone', 'thick-clone']} />
    </PlanDialog>
  );
}

export function canGrow(volume: Volume): boolean {
  return volume.capabilities.includes('extend-online') || volume.storeSizeBytes !== null;
}

export function GrowVolume({ volume, onClose }: OfVolume) {
  const nowBytes = volume.storeSizeBytes ?? volume.sizeBytes;
  return (
    <Grow
      verb="grow"
      name={volume.name}
      path={pathOf(volume)}
      field="sizeBytes"
      nowBytes={nowBytes}
      onClose={onClose}
    />
  );
}

export function GrowPool({
  pool,
  isMetadata = false,
  onClose,
}: Closing & { pool: Located<Pool>; isMetadata?: boolean }) {
  const address = useAddress();
  return (
    <Grow
      verb="extend"
      name={address(pool.system, pool.path)}
      path={at(pool.system, 'pools', pool.uuid)}
      field={isMetadata ? 'metadataSizeBytes' : 'dataSizeBytes'}
      nowBytes={isMetadata ? (pool.metadataSizeBytes ?? 0) : pool.sizeBytes}
      onClose={onClose}
    />
  );
}

/** Grow by 20%, as the server recommends. */
const GROWTH = 1.2;

interface GrowProps extends Closing {
  verb: 'grow' | 'extend';
  name: string;
  path: string;
  field: string;
  nowBytes: number;
}

function Grow({ verb, name, path, field, nowBytes, onClose }: GrowProps) {
  const { t } = useMessages();
  const [size, setSize] = useState(bytes(nowBytes * GROWTH));
  const sizeBytes = parseBytes(size);
  const error = sizeBytes === null ? t.sizeError : sizeBytes <= nowBytes ? t.changes.shrinkError : null;
  return (
    <PlanDialog
      title={t.changes.of(t.actions[verb], name)}
      action={t.actions[verb]}
      wish={error ? null : { method: 'PATCH', path, body: { [field]: sizeBytes } }}
      isLong
      onClose={onClose}
    >
      <TextField
        label={t.size}
        value={size}
        onChange={setSize}
        hint={t.changes.sizeNow(bytes(nowBytes))}
        error={error}
      />
    </PlanDialog>
  );
}

export function Rename({ volume, onClose }: OfVolume) {
  const { t } = useMessages();
  const [name, setName] = useState(volume.name);
  return (
    <PlanDialog
      title={t.changes.of(t.changes.rename, volume.name)}
      action={t.changes.rename}
      wish={name && name !== volume.name ? { method: 'PATCH', path: pathOf(volume), body: { name } } : null}
      onClose={onClose}
    >
      <TextField label={t.name} value={name} onChange={setName} />
    </PlanDialog>
  );
}

export function SetTags({ volume, onClose }: OfVolume) {
  const { t } = useMessages();
  const [text, setText] = useState(volume.tags.join(' '));
  const tags = text.split(/[\s,]+/).filter(Boolean);
  return (
    <PlanDialog
      title={t.changes.tagsOf(volume.name)}
      action={t.save}
      wish={text === volume.tags.join(' ') ? null : { method: 'PATCH', path: pathOf(volume), body: { tags } }}
      onClose={onClose}
    >
      <TextField label={t.tags} value={text} onChange={setText} hint={t.volumes.tagsHint} />
    </PlanDialog>
  );
}

/** A change that needs no input. */
export function Simple({
  volume,
  verb,
  query = {},
  action,
  onClose,
}: OfVolume & { verb: string; query?: Record<string, string>; action: string }) {
  const { t } = useMessages();
  return (
    <PlanDialog
      title={t.changes.of(action, volume.name)}
      action={action}
      wish={{ method: 'POST', path: `${pathOf(volume)}/${verb}`, query }}
      isLong
      onClose={onClose}
    />
  );
}

export function Delete({ volume, onClose }: OfVolume) {
  const { t } = useMessages();
  const [isNow, setNow] = useState(false);
  return (
    <PlanDialog
      title={t.changes.of(t.delete, volume.name)}
      action={t.delete}
      wish={{ method: 'DELETE', path: pathOf(volume), query: isNow ? { now: 'true' } : {} }}
      confirm={isNow ? volume.name : undefined}
      isLong={isNow}
      onClose={onClose}
      leave={() => go(volume.isSnapshot ? '/snapshots' : '/volumes', 'replace')}
    >
      <p>{t.changes.deleteAbout}</p>
      {canExplain(volume) ? (
        <EffectOf volume={volume} actions={['delete']} />
      ) : (
        <ExclusiveSpaceStatus volumes={[volume]}>{wouldFree(volume, t)}</ExclusiveSpaceStatus>
      )}
      <Check label={t.changes.now} value={isNow} onChange={setNow} />
    </PlanDialog>
  );
}

/**
 * Selects a snapshot, initially the newest. The selection is fixed when the dialog opens, so that a policy that
 * creates or deletes snapshots cannot change the target.
 */
export function useSnapshotChoice<T extends Volume>(label: string, snapshots: T[]) {
  const { language } = useMessages();
  const [chosen, setChosen] = useState(snapshots[0]?.uuid ?? '');
  const text = ({ name, createdAt }: Volume): string => (createdAt ? `${name} · ${moment(createdAt, language)}` : name);
  const field = (
    <Choice label={label} value={chosen} onChange={setChosen} of={snapshots.map((each) => [each.uuid, text(each)])} />
  );
  return { snapshot: snapshots.find(({ uuid }) => uuid === chosen), field };
}

export function RollBack({ volume, snapshots, onClose }: OfVolume & { snapshots: Volume[] }) {
  const { t } = useMessages();
  const { snapshot, field } = useSnapshotChoice(t.changes.rollBackTo, snapshots);
  const [safetySnapshot, setKept] = useState(true);
  // Chosen here, so that the snapshot gets the name that the plan shows.
  const [safetyName] = useState(() =>
    safeOnHost(`${volume.name}-before-restore-${new Date().toISOString().replace(/[-:]|\.\d+/g, '')}`),
  );
  return (
    <PlanDialog
      title={t.changes.of(t.changes.rollBack, volume.name)}
      action={t.changes.rollBack}
      wish={
        snapshot
          ? {
              method: 'POST',
              path: `${pathOf(volume)}/rollback`,
              body: { snapshot: snapshot.uuid, safetySnapshot, ...(safetySnapshot && { safetyName }) },
            }
          : null
      }
      confirm={volume.name}
      isLong
      onClose={onClose}
    >
      {field}
      <Check label={t.changes.keep} value={safetySnapshot} onChange={setKept} />
    </PlanDialog>
  );
}
