import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Property, Schemas, Volume } from '../api/model.ts';
import { change } from '../api/request.ts';
import type { Closing } from '../components/dialog.tsx';
import { Check, Choice, Dialog, Opener } from '../components/dialog.tsx';
import { Empty, Line, Lines, Section } from '../components/page.tsx';
import type { Located } from '../storage.ts';
import { at, pathOf } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { SetProperties } from './properties.tsx';

const PROPERTIES = new Set(['share-smb', 'share-nfs', 'snapshot-dir']);

/** The server mounts only in this directory. */
const mountPointOf = (volume: Volume): string => `/mnt/lumeo/${volume.name}`;

interface Acting extends Closing {
  volume: Located<Volume>;
}

/** Mounts a volume on the server's host, and shows and changes its shares. */
export function Shares({ volume }: { volume: Located<Volume> }) {
  const { t } = useMessages();
  const path = pathOf(volume);
  const properties =
    useResource<Property[]>(`${path}/properties`).data?.filter(({ name }) => PROPERTIES.has(name)) ?? [];
  const list = useResource<Schemas['ShareList']>(`${path}/shares`);
  const actions = (
    <>
      {volume.mountState === 'unmounted' && (
        <Opener
          label={t.shares.mount}
          needs="administrator"
          dialog={(onClose) => <Mount volume={volume} onClose={onClose} />}
        />
      )}
      {volume.mountPoints.includes(mountPointOf(volume)) && (
        <Opener
          label={t.shares.unmount}
          needs="administrator"
          dialog={(onClose) => <Unmount volume={volume} onClose={onClose} />}
        />
      )}
      <Opener
        label={t.shares.share}
        needs="administrator"
        dialog={(onClose) => <SetProperties name={volume.name} path={path} current={properties} onClose={onClose} />}
      />
    </>
  );
  return (
    properties.length > 0 && (
      <Section title={t.shares.title} about={t.shares.about} actions={actions}>
        <Lines of={{ ...list, data: list.data?.shares }} empty={<Empty title={t.shares.none} />}>
          {(each) => (
            <Line
              key={each.kind}
              title={t.shares.kinds[each.kind]}
              about={[each.location, each.clients].filter(Boolean).join(' · ')}
            >
              <span>{each.problem ?? t.shares.working}</span>
            </Line>
          )}
        </Lines>
      </Section>
    )
  );
}

async function send(volume: Located<Volume>, verb: string, body?: object): Promise<void> {
  await change('POST', `${pathOf(volume)}/${verb}`, body);
  await refresh(at(volume.system, 'volumes'));
}

function Mount({ volume, onClose }: Acting) {
  const { t } = useMessages();
  const [fileSystem, setFileSystem] = useState('');
  const [persistent, setPersistent] = useState(true);
  return (
    <Dialog
      title={t.changes.of(t.shares.mount, volume.name)}
      action={t.shares.mount}
      onClose={onClose}
      onDo={() => send(volume, 'mount', { fileSystem: fileSystem || null, persistent })}
    >
      <p>{t.shares.mountAbout(mountPointOf(volume))}</p>
      <Choice
        label={t.shares.format}
        hint={t.shares.formatHint}
        value={fileSystem}
        onChange={setFileSystem}
        of={[
          ['', t.none],
          ['ext4', 'ext4'],
          ['xfs', 'XFS'],
        ]}
      />
      <Check label={t.shares.persistent} value={persistent} onChange={setPersistent} />
    </Dialog>
  );
}

function Unmount({ volume, onClose }: Acting) {
  const { t } = useMessages();
  return (
    <Dialog
      title={t.changes.of(t.shares.unmount, volume.name)}
      action={t.shares.unmount}
      onClose={onClose}
      onDo={() => send(volume, 'unmount')}
    >
      <p>{t.shares.unmountAbout}</p>
    </Dialog>
  );
}
