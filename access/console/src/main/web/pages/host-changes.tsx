import { useState } from 'react';
import { useResource } from '../api/live.ts';
import type { HostPool, HostVolume } from '../api/model.ts';
import { bytes, moment, parseBytes } from '../format.ts';
import { nameNow, safeOnHost } from '../lineage.ts';
import { Field } from '../parts/dialog.tsx';
import { Planned } from '../parts/planned.tsx';
import { ownTags } from '../parts/small.tsx';
import { go, to } from '../router.tsx';
import { useWords } from '../words/index.ts';
import { NameField, tagsOf } from './volume-dialogs.tsx';

/** What can be done to a volume or snapshot of a host, each asked about in a dialog of its own. */

interface Of {
  system: string;
  onClose: () => void;
}

type OfVolume = Of & { volume: HostVolume };

export function at(system: string, ...parts: string[]): string {
  return `/systems${to(system, ...parts)}`;
}

export function isSnapshot(volume: HostVolume): boolean {
  return volume.kind.endsWith('snapshot');
}

/** Of a thick volume: its snapshots need room of their own. */
function isThick(volume: HostVolume): boolean {
  return volume.kind === 'thick';
}

export function pathOf(system: string, volume: HostVolume): string {
  return at(system, isSnapshot(volume) ? 'snapshots' : 'volumes', volume.uuid);
}

export function NewHostVolume({ system, onClose }: Of) {
  const { t } = useWords();
  const pools = useResource<HostPool[]>(at(system, 'pools')).data ?? [];
  const [chosen, setPool] = useState<string | null>(null);
  const [name, setName] = useState('');
  const [size, setSize] = useState('10 GiB');
  const pool = chosen ?? pools.find((each) => each.thin)?.uuid ?? pools[0]?.uuid;
  const sizeBytes = parseBytes(size);
  const isReady = name !== '' && sizeBytes !== null && pool !== undefined;
  return (
    <Planned
      title={t.volumes.create}
      action={t.create}
      wish={isReady ? { method: 'POST', path: at(system, 'volumes'), body: { name, pool, sizeBytes } } : null}
      onClose={onClose}
    >
      <Field label={t.hostChanges.pool}>
        {(id) => (
          <select id={id} value={pool} onChange={(event) => setPool(event.target.value)}>
            {pools.map((each) => (
              <option key={each.uuid} value={each.uuid}>
                {each.path}
              </option>
            ))}
          </select>
        )}
      </Field>
      <NameField value={name} onChange={setName} />
      <SizeField value={size} onChange={setSize} hint={t.volumes.sizeHint} mistake={sizeBytes === null ? t.sizeMistake : null} />
    </Planned>
  );
}

interface SizeProps {
  value: string;
  onChange: (value: string) => void;
  hint: string;
  mistake: string | null;
}

function SizeField({ value, onChange, hint, mistake }: SizeProps) {
  const { t } = useWords();
  return (
    <Field label={t.size} hint={hint} mistake={mistake}>
      {(id, about) => (
        <input id={id} aria-describedby={about} value={value} onChange={(event) => onChange(event.target.value)} />
      )}
    </Field>
  );
}

const STORE_PERCENT = 20;

export function SnapshotHostVolume({ system, volume, onClose }: OfVolume) {
  const { t } = useWords();
  const [name, setName] = useState(() => safeOnHost(nameNow(volume.name, new Date())));
  const [percent, setPercent] = useState(String(STORE_PERCENT));
  const storePercent = Number(percent);
  const hasStore = !isThick(volume) || (Number.isInteger(storePercent) && storePercent >= 1 && storePercent <= 100);
  const body = { name, origin: volume.uuid, ...(isThick(volume) ? { storePercent } : {}) };
  return (
    <Planned
      title={t.snapshots.takeOf(volume.path)}
      action={t.snapshots.takeAction}
      wish={name !== '' && hasStore ? { method: 'POST', path: at(system, 'snapshots'), body } : null}
      onClose={onClose}
    >
      <NameField value={name} onChange={setName} />
      {isThick(volume) && (
        <Field label={t.hostChanges.store} hint={t.hostChanges.storeHint}>
          {(id, about) => (
            <input id={id} aria-describedby={about} inputMode="numeric" value={percent} onChange={(event) => setPercent(event.target.value)} />
          )}
        </Field>
      )}
    </Planned>
  );
}

export function GrowHostVolume({ system, volume, onClose }: OfVolume) {
  const { t } = useWords();
  const [size, setSize] = useState(bytes(volume.sizeBytes));
  const sizeBytes = parseBytes(size);
  const isSmaller = sizeBytes !== null && sizeBytes < volume.sizeBytes;
  const isLarger = sizeBytes !== null && sizeBytes > volume.sizeBytes && size !== bytes(volume.sizeBytes);
  return (
    <Planned
      title={t.hostChanges.growOf(volume.path)}
      action={t.hostChanges.grow}
      wish={isLarger ? { method: 'PATCH', path: pathOf(system, volume), body: { sizeBytes } } : null}
      onClose={onClose}
    >
      <SizeField
        value={size}
        onChange={setSize}
        hint={t.hostChanges.growHint}
        mistake={sizeBytes === null ? t.sizeMistake : isSmaller ? t.hostChanges.shrinkMistake : null}
      />
    </Planned>
  );
}

export function RenameHostVolume({ system, volume, onClose }: OfVolume) {
  const { t } = useWords();
  const [name, setName] = useState(volume.name);
  const isOther = name !== '' && name !== volume.name;
  return (
    <Planned
      title={t.hostChanges.renameOf(volume.path)}
      action={t.hostChanges.rename}
      wish={isOther ? { method: 'PATCH', path: pathOf(system, volume), body: { name } } : null}
      onClose={onClose}
    >
      <NameField value={name} onChange={setName} />
    </Planned>
  );
}

export function TagHostVolume({ system, volume, onClose }: OfVolume) {
  const { t } = useWords();
  const [text, setText] = useState(ownTags(volume.tags).join(' '));
  const kept = volume.tags.filter((tag) => tag.startsWith('lumeo.'));
  const isOther = tagsOf(text).join(' ') !== ownTags(volume.tags).join(' ');
  return (
    <Planned
      title={t.hostChanges.tagOf(volume.path)}
      action={t.save}
      wish={isOther ? { method: 'PATCH', path: pathOf(system, volume), body: { tags: [...kept, ...tagsOf(text)] } } : null}
      onClose={onClose}
    >
      <Field label={t.tags} hint={t.volumes.tagsHint}>
        {(id, about) => (
          <input id={id} aria-describedby={about} value={text} onChange={(event) => setText(event.target.value)} />
        )}
      </Field>
    </Planned>
  );
}

export function TrimHostVolume({ system, volume, onClose }: OfVolume) {
  const { t } = useWords();
  return (
    <Planned
      title={t.hostChanges.trimOf(volume.path)}
      action={t.volumes.trim}
      wish={{ method: 'POST', path: `${pathOf(system, volume)}/trim` }}
      onClose={onClose}
    />
  );
}

/** Shows what an encrypted volume holds, or ends that. */
export function LockHostVolume({ system, volume, onClose }: OfVolume) {
  const { t } = useWords();
  const words = t.hostChanges;
  return (
    <Planned
      title={volume.isUnlocked ? words.lockOf(volume.path) : words.unlockOf(volume.path)}
      action={volume.isUnlocked ? words.lock : words.unlock}
      wish={{ method: 'POST', path: `${pathOf(system, volume)}/${volume.isUnlocked ? 'lock' : 'unlock'}` }}
      onClose={onClose}
    />
  );
}

export function RemoveHostVolume({ system, volume, onClose }: OfVolume) {
  const { t } = useWords();
  return (
    <Planned
      title={t.hostChanges.removeOf(volume.path)}
      action={t.hostChanges.remove}
      name={volume.name}
      wish={{ method: 'DELETE', path: pathOf(system, volume) }}
      onClose={onClose}
      leave={() => go(to('hosts', system), 'replace')}
    >
      <p>{t.hostChanges.removeAbout}</p>
    </Planned>
  );
}

/** A writable volume that begins as what a snapshot holds. */
export function CopyHostVolume({ system, volume, onClose }: OfVolume) {
  const { t } = useWords();
  const [name, setName] = useState(safeOnHost(`${volume.name}-copy`));
  return (
    <Planned
      title={t.hostChanges.copyOf(volume.path)}
      action={t.create}
      wish={name === '' ? null : { method: 'POST', path: at(system, 'volumes'), body: { name, origin: volume.uuid } }}
      onClose={onClose}
    >
      <NameField value={name} onChange={setName} />
    </Planned>
  );
}

/** Makes a volume what a snapshot of it holds. */
export function RestoreHostVolume({
  system,
  volume,
  snapshots,
  chosen: first,
  onClose,
}: OfVolume & { snapshots: HostVolume[]; chosen?: HostVolume }) {
  const { t, language } = useWords();
  const [chosen, setChosen] = useState((first ?? snapshots[0])?.uuid ?? '');
  const [keepContent, setKept] = useState(true);
  return (
    <Planned
      title={t.rollBack.title(volume.path)}
      action={t.rollBack.action}
      name={volume.name}
      wish={{ method: 'POST', path: `${pathOf(system, volume)}/rollback`, body: { snapshot: chosen, keepContent } }}
      onClose={onClose}
    >
      <Field label={t.rollBack.to}>
        {(id) => (
          <select id={id} value={chosen} onChange={(event) => setChosen(event.target.value)}>
            {snapshots.map((each) => (
              <option key={each.uuid} value={each.uuid}>
                {each.name}
                {each.createdAt ? ` · ${moment(each.createdAt, language)}` : ''}
              </option>
            ))}
          </select>
        )}
      </Field>
      <label className="check">
        <input type="checkbox" checked={keepContent} onChange={(event) => setKept(event.target.checked)} />
        {t.rollBack.keep}
      </label>
    </Planned>
  );
}

export function GrowHostPool({ system, pool, onClose }: Of & { pool: HostPool }) {
  const { t } = useWords();
  const [what, setWhat] = useState<'dataSizeBytes' | 'metadataSizeBytes'>('dataSizeBytes');
  const now = what === 'dataSizeBytes' ? pool.sizeBytes : (pool.metadataSizeBytes ?? 0);
  const [size, setSize] = useState(bytes(pool.sizeBytes));
  const sizeBytes = parseBytes(size);
  const isLarger = sizeBytes !== null && sizeBytes > now && size !== bytes(now);
  return (
    <Planned
      title={t.hostChanges.growOf(pool.path)}
      action={t.hostChanges.grow}
      wish={isLarger ? { method: 'PATCH', path: at(system, 'pools', pool.uuid), body: { [what]: sizeBytes } } : null}
      onClose={onClose}
    >
      <Field label={t.hostChanges.what}>
        {(id) => (
          <select
            id={id}
            value={what}
            onChange={(event) => {
              const next = event.target.value as typeof what;
              setWhat(next);
              setSize(bytes(next === 'dataSizeBytes' ? pool.sizeBytes : pool.metadataSizeBytes));
            }}
          >
            <option value="dataSizeBytes">{t.pools.data}</option>
            <option value="metadataSizeBytes">{t.pools.metadata}</option>
          </select>
        )}
      </Field>
      <SizeField
        value={size}
        onChange={setSize}
        hint={t.hostChanges.poolHint}
        mistake={sizeBytes === null ? t.sizeMistake : sizeBytes < now ? t.hostChanges.shrinkMistake : null}
      />
    </Planned>
  );
}
