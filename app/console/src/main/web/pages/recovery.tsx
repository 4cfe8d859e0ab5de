import { useState } from 'react';
import type { System, Volume } from '../api/model.ts';
import { download } from '../api/request.ts';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Section } from '../components/page.tsx';
import { PlanDialog } from '../components/plan-dialog.tsx';
import { Facts } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import type { Located } from '../storage.ts';
import { pageOf, pathOf, useAddress, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { useSnapshotChoice } from './changes.tsx';
import { Suggested } from '../components/suggested.tsx';

interface RecoveryProps {
  system: System;
  /** The snapshots of one volume, newest first. */
  snapshots: Located<Volume>[];
}

/**
 * Restores a file or copies a snapshot. The commands shown can reach any directory, disk or SSH host; the server
 * must not.
 */
export function Recovery(props: RecoveryProps) {
  const { t } = useMessages();
  const { may } = useSession();
  const [newest] = props.snapshots;
  if (!newest) {
    return null;
  }
  const actions = (
    <>
      {may('administrator') && <Link href={`${pageOf(newest)}/files`}>{t.browser.browse}</Link>}
      {may('administrator') && newest.originUuid && (
        <Link href={to('volumes', newest.system, newest.originUuid, 'history')}>{t.fileHistory.title}</Link>
      )}
      <Opener
        label={t.recovery.getFile}
        needs="administrator"
        dialog={(onClose) => <GetFile {...props} onClose={onClose} />}
      />
      <Opener
        label={t.recovery.copy}
        needs="administrator"
        dialog={(onClose) => <Copy {...props} onClose={onClose} />}
      />
    </>
  );
  return (
    <Section title={t.recovery.title} about={t.recovery.about(newest.name)} actions={actions}>
      <Facts>
        <Suggested label={t.recovery.restoreCommand} task="restore-file" system={newest.system} name={newest.uuid} />
        <Suggested label={t.recovery.copyCommand} task="copy" system={newest.system} name={newest.uuid} />
      </Facts>
    </Section>
  );
}

function GetFile({ system, snapshots, onClose }: RecoveryProps & Closing) {
  const { t } = useMessages();
  const { snapshot, field } = useSnapshotChoice(t.kinds.snapshot, snapshots);
  const [path, setPath] = useState('');
  const name = path.slice(path.lastIndexOf('/') + 1);
  const save = async (): Promise<void> => snapshot && download(`${pathOf(snapshot)}/download`, { path }, name);
  return (
    <Dialog
      title={t.recovery.getFile}
      action={t.recovery.download}
      isReady={snapshot !== undefined && name !== ''}
      onDo={save}
      onClose={onClose}
    >
      {field}
      <TextField label={t.recovery.path} hint={t.recovery.pathHint} value={path} onChange={setPath} />
      <p className="hint">{t.recovery.downloadLimits}</p>
      {snapshot && <Suggested task="restore-file" system={system.name} name={snapshot.uuid} path={path} />}
    </Dialog>
  );
}

function Copy({ system, snapshots, onClose }: RecoveryProps & Closing) {
  const { t } = useMessages();
  const { snapshot, field } = useSnapshotChoice(t.kinds.snapshot, snapshots);
  const address = useAddress();
  const pools = useStorage('pools').data?.filter(({ thin, uuid }) => thin && uuid !== snapshot?.poolUuid) ?? [];
  // No default: the user must choose the destination.
  const [chosen, setChosen] = useState('');
  const pool = pools.find(({ uuid }) => uuid === chosen);
  return (
    <PlanDialog
      title={t.recovery.copy}
      action={t.copy}
      wish={
        snapshot && pool
          ? { method: 'POST', path: `${pathOf(snapshot)}/copy`, body: { system: pool.system, pool: pool.uuid } }
          : null
      }
      isLong
      onClose={onClose}
    >
      {field}
      <Choice
        label={t.recovery.target}
        value={chosen}
        onChange={setChosen}
        of={pools.map((each) => [each.uuid, address(each.system, each.path)])}
      />
      <p className="hint">{t.recovery.otherTargets}</p>
      {snapshot && <Suggested task="copy" system={system.name} name={snapshot.uuid} />}
    </PlanDialog>
  );
}
