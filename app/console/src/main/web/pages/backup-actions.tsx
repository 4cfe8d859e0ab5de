import { useEffect, useRef, useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Repository, Volume } from '../api/model.ts';
import type { Method } from '../api/request.ts';
import { change } from '../api/request.ts';
import type { Stored } from '../backups.ts';
import { backupPath } from '../backups.ts';
import { bytes, moment } from '../format.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Check, Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { work } from '../components/task.tsx';
import { go, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import type { Located } from '../storage.ts';
import { useAddress, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { canSnapshot } from './changes.tsx';
import { Suggested } from '../components/suggested.tsx';

/** The buttons and dialogs that change repositories and backups. */

/** Starts a task whose failure is shown by the task itself. */
const start = (method: Method, path: string): Promise<null> => work(method, path, undefined, { current: false });

/** Starts a task from a dialog, which shows an early rejection. */
function useTask(): (path: string, body: unknown) => Promise<null> {
  const isOpen = useRef(true);
  useEffect(() => {
    isOpen.current = true;
    return () => void (isOpen.current = false);
  }, []);
  return (path, body) => work('POST', path, body, isOpen);
}

export function AddRepository({ onClose }: Closing) {
  const { t } = useMessages();
  const [typed, setTyped] = useState({
    name: '',
    address: '',
    password: '',
    repeated: '',
    accessKeyId: '',
    secretAccessKey: '',
    region: '',
  });
  const { name, address, password, repeated, accessKeyId, secretAccessKey, region } = typed;
  // These need access to the server's files or SSH keys.
  const isOfHost = /^(\/|sftp:)/.test(address);
  const isRest = address.startsWith('rest:');
  const field = (key: keyof typeof typed) => ({
    label: t.backups.fields[key],
    value: typed[key],
    onChange: (value: string) => setTyped({ ...typed, [key]: value }),
  });
  // Otherwise a browser fills in the console's own password.
  const secret = { type: 'password', autoComplete: 'new-password' };
  const access = { accessKeyId: accessKeyId || null, secretAccessKey: secretAccessKey || null, region: region || null };
  const add = (): Promise<void> =>
    change('POST', '/repositories', { name, address, password, ...access }).then(() =>
      refresh('/repositories', '/configuration'),
    );
  return (
    <Dialog
      title={t.backups.add}
      action={t.save}
      isReady={!isOfHost && Boolean(name && address && password) && password === repeated}
      onClose={onClose}
      onDo={add}
    >
      <TextField {...field('name')} />
      <TextField
        {...field('address')}
        hint={address.startsWith('/') ? t.backups.directoryHint : t.backups.addressHint}
      />
      {isOfHost ? (
        <Suggested task="add-repository" name={name} path={address} />
      ) : (
        <>
          <TextField {...field('accessKeyId')} {...(isRest && { label: t.backups.fields.restUser })} />
          <TextField
            {...field('secretAccessKey')}
            {...secret}
            {...(isRest && { label: t.backups.fields.restSecret })}
          />
          {!isRest && <TextField {...field('region')} />}
          <TextField {...field('password')} {...secret} hint={t.backups.passwordHint} />
          <TextField {...field('repeated')} {...secret} />
        </>
      )}
    </Dialog>
  );
}

export function RemoveRepository({ name }: { name: string }) {
  const { t } = useMessages();
  const remove = (): Promise<void> =>
    change('DELETE', to('repositories', name))
      .then(() => go('/backups'))
      .then(() => refresh('/repositories'));
  const dialog = (onClose: () => void) => (
    <Dialog title={t.changes.of(t.backups.remove, name)} action={t.backups.remove} onClose={onClose} onDo={remove}>
      <p>{t.backups.removeAbout}</p>
    </Dialog>
  );
  return <Opener label={t.backups.remove} needs="administrator" style="dangerous" dialog={dialog} />;
}

export function Prune({ repository }: { repository: string }) {
  const { t } = useMessages();
  const dialog = (onClose: () => void) => (
    <Dialog
      title={t.changes.of(t.backups.prune, repository)}
      action={t.backups.prune}
      onClose={onClose}
      onDo={() => start('POST', to('repositories', repository, 'prune'))}
    >
      <p>{t.backups.pruneAbout}</p>
    </Dialog>
  );
  return <Opener label={t.backups.prune} needs="administrator" dialog={dialog} />;
}

export function Verify({ label, of, path }: { label: string; of: string; path: string }) {
  return useSession().may('operator') && <Action label={label} of={of} onDo={() => start('POST', `${path}/verify`)} />;
}

interface BackUpProps {
  repository?: string;
  volume?: Located<Volume>;
}

export function BackUpNow(props: BackUpProps) {
  const { t } = useMessages();
  const names = useResource<Repository[]>('/repositories').data?.map(({ name }) => name) ?? [];
  return (
    names.length > 0 && (
      <Opener
        label={t.backups.now}
        style="primary"
        dialog={(onClose) => <BackUpDialog {...props} names={names} onClose={onClose} />}
      />
    )
  );
}

function BackUpDialog({ repository, volume, names, onClose }: BackUpProps & Closing & { names: string[] }) {
  const { t } = useMessages();
  const addressOf = useAddress();
  const run = useTask();
  const volumes = useStorage('volumes').data?.filter(canSnapshot) ?? [];
  const [target, setTarget] = useState(repository ?? names[0] ?? '');
  const [chosen, setChosen] = useState('');
  const [salvage, setSalvage] = useState(false);
  const source = volume ?? volumes.find(({ uuid }) => uuid === chosen);
  const backUp = (): Promise<null> =>
    run(to('repositories', target, 'backups'), { system: source?.system, volume: source?.uuid, salvage });
  return (
    <Dialog
      title={t.backups.now}
      action={t.backups.backUp}
      isReady={source !== undefined}
      onClose={onClose}
      onDo={backUp}
    >
      {!volume && (
        <Choice
          label={t.volume}
          value={chosen}
          onChange={setChosen}
          of={volumes.map(({ uuid, system, path }) => [uuid, addressOf(system, path)])}
        />
      )}
      <Choice
        label={t.backups.repository}
        hint={t.backups.nowAbout}
        value={target}
        onChange={setTarget}
        of={names.map((name) => [name, name])}
      />
      <Check label={t.backups.salvage} value={salvage} onChange={setSalvage} />
    </Dialog>
  );
}

export function Restore({ backup }: { backup: Stored }) {
  const { t } = useMessages();
  return (
    <Opener
      label={t.backups.restore}
      of={backup.name}
      needs="administrator"
      dialog={(onClose) => <RestoreDialog backup={backup} onClose={onClose} />}
    />
  );
}

function RestoreDialog({ backup, onClose }: Closing & { backup: Stored }) {
  const { t, language } = useMessages();
  const addressOf = useAddress();
  const run = useTask();
  const volumes = useStorage('volumes').data ?? [];
  const pools = useStorage('pools').data?.filter(({ thin }) => thin) ?? [];
  const [chosen, setChosen] = useState<string>();
  const [typed, setTyped] = useState<string>();
  const original = volumes.find(({ uuid }) => uuid === backup.volumeUuid);
  const pool = pools.find(({ uuid }) => uuid === (chosen ?? original?.poolUuid)) ?? pools[0];
  const isTaken = volumes.some(({ system, name }) => system === pool?.system && name === backup.volume);
  const volume = typed ?? (isTaken ? `${backup.volume}-restored` : backup.volume);
  const restore = (): Promise<null> =>
    run(`${backupPath(backup)}/restore`, { system: pool?.system, pool: pool?.uuid, volume });
  return (
    <Dialog
      title={t.changes.of(t.backups.restore, backup.volume)}
      action={t.backups.restore}
      isReady={pool !== undefined && volume !== ''}
      onClose={onClose}
      onDo={restore}
    >
      <p>{t.backups.restoreAbout(moment(backup.takenAt, language), bytes(backup.dataBytes))}</p>
      {backup.salvaged && <p>{t.backups.salvaged}</p>}
      {backup.crashConsistent && <p>{t.held['crash-consistent']}</p>}
      {backup.verification?.damaged && <p className="error">{t.backups.restoreDamaged}</p>}
      {backup.verification?.damaged && pool && (
        <Suggested task="salvage-backup" system={pool.system} name={backup.repository} path={backup.shortId} />
      )}
      <Choice
        label={t.recovery.target}
        value={pool?.uuid ?? ''}
        onChange={setChosen}
        of={pools.map(({ uuid, system, path }) => [uuid, addressOf(system, path)])}
      />
      <TextField label={t.name} value={volume} onChange={setTyped} />
    </Dialog>
  );
}

export function Forget({ backup }: { backup: Stored }) {
  const { t } = useMessages();
  const dialog = (onClose: () => void) => (
    <Dialog
      title={t.changes.of(t.delete, backup.name)}
      action={t.delete}
      confirm={backup.volume}
      onClose={onClose}
      onDo={() => start('DELETE', backupPath(backup))}
    >
      <p>{t.backups.forgetAbout}</p>
    </Dialog>
  );
  return <Opener label={t.delete} of={backup.name} needs="administrator" style="dangerous" dialog={dialog} />;
}
