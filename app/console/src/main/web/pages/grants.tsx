import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Schemas, Volume } from '../api/model.ts';
import { change, save } from '../api/request.ts';
import type { Closing } from '../components/dialog.tsx';
import { Check, Choice, Dialog, Opener, TextField, TextFileField } from '../components/dialog.tsx';
import { Empty, Line, Lines, Section } from '../components/page.tsx';
import { Command, Fact, Facts, Time } from '../components/widgets.tsx';
import type { Located } from '../storage.ts';
import { at } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

type Grant = Schemas['VolumeGrant'];
type Granted = Schemas['GrantResultView'];

const KINDS: Grant['kind'][] = ['client', 'user', 'group'];

interface Granting extends Closing {
  onGrant: (request: object) => Promise<void>;
}

/** Lists and changes who may open a volume over NBD. */
export function Grants({ volume }: { volume: Located<Volume> }) {
  const { t } = useMessages();
  const path = at(volume.system, 'volumes', volume.uuid);
  const list = useResource<Schemas['VolumeGrantList']>(`${path}/grants`);
  const [granted, setGranted] = useState<Granted | null>(null);
  const grant = async (request: object): Promise<void> => {
    setGranted(await change<Granted>('POST', `${path}/grant`, request));
    await refresh(path);
  };
  const revoke = async ({ kind, name }: Grant, allVolumes: boolean): Promise<void> => {
    await change('POST', `${path}/revoke`, { kind, name, allVolumes });
    setGranted(null);
    await refresh(path);
  };
  if (list.data?.supported === false) {
    return (
      <Section title={t.grants.title}>
        <p className="hint">{t.grants.unsupported}</p>
      </Section>
    );
  }
  const add = (
    <Opener
      label={t.grants.grant}
      needs="administrator"
      dialog={(onClose) => <NewGrant onGrant={grant} onClose={onClose} />}
    />
  );
  return (
    <Section
      title={t.grants.title}
      about={list.data?.addresses.length === 0 ? t.grants.notListening : t.grants.about}
      actions={add}
    >
      {granted?.grant.kind === 'client' && <Credentials granted={granted} />}
      {list.data?.addresses.map((address) => (
        <Command key={address} text={address} />
      ))}
      <Lines of={{ ...list, data: list.data?.grants }} empty={<Empty title={t.grants.none} />}>
        {(each) => (
          <Line
            key={`${each.kind} ${each.name}`}
            title={each.name}
            about={`${t.grants[each.kind]} · ${each.readOnly ? t.grants.readOnly : t.grants.readWrite}`}
          >
            <span>
              {t.settings.expires} <Time at={each.expires} none={t.never} />
            </span>
            {each.kind === 'client' && (
              <Opener
                label={t.grants.renew}
                of={each.name}
                needs="administrator"
                dialog={(onClose) => <Renew name={each.name} onGrant={grant} onClose={onClose} />}
              />
            )}
            <Opener
              label={t.grants.revoke}
              of={each.name}
              style="dangerous"
              needs="administrator"
              dialog={(onClose) => <Revoke name={each.name} onRevoke={(all) => revoke(each, all)} onClose={onClose} />}
            />
          </Line>
        )}
      </Lines>
    </Section>
  );
}

function Credentials({ granted: { files, export: settings } }: { granted: Granted }) {
  const { t } = useMessages();
  const entries = Object.entries(files);
  return (
    <div className="once" role="status">
      <strong>{entries.length > 0 ? t.grants.saveFiles : t.grants.sameFiles}</strong>
      <div className="actions">
        {entries.map(([name, content]) => (
          <button key={name} type="button" onClick={() => save(String(content), name)}>
            {name}
          </button>
        ))}
      </div>
      {settings && (
        <Facts>
          <Fact name="libnbd">
            <Command text={settings.libnbd} />
          </Fact>
          <Fact name="QEMU">
            <Command text={`-object ${settings.qemuObject} -drive ${settings.qemu}`} />
          </Fact>
          <Fact name="libvirt">
            <Command text={settings.libvirt} />
          </Fact>
        </Facts>
      )}
    </div>
  );
}

function NewGrant({ onGrant, onClose }: Granting) {
  const { t } = useMessages();
  const [kind, setKind] = useState<Grant['kind']>('client');
  const [name, setName] = useState('');
  const [readOnly, setReadOnly] = useState(false);
  const [certificate, setCertificate] = useState<string | null>(null);
  const request = kind === 'client' ? { kind, name, readOnly, certificate } : { kind, name };
  return (
    <Dialog
      title={t.grants.grant}
      action={t.grants.grant}
      isReady={name !== ''}
      onClose={onClose}
      onDo={() => onGrant(request)}
    >
      <Choice label={t.kind} value={kind} onChange={setKind} of={KINDS.map((each) => [each, t.grants[each]])} />
      <TextField label={t.name} value={name} onChange={setName} />
      {kind === 'client' && (
        <>
          <Check label={t.grants.readOnly} value={readOnly} onChange={setReadOnly} />
          <TextFileField label="client-cert.pem" hint={t.grants.externalHint} onChange={setCertificate} />
        </>
      )}
    </Dialog>
  );
}

function Renew({ name, onGrant, onClose }: Granting & { name: string }) {
  const { t } = useMessages();
  const [certificate, setCertificate] = useState<string | null>(null);
  const renew = (): Promise<void> => onGrant({ kind: 'client', name, renew: true, certificate });
  return (
    <Dialog
      title={t.changes.of(t.grants.renew, name)}
      action={t.grants.renew}
      isReady={certificate !== null}
      onClose={onClose}
      onDo={renew}
    >
      <TextFileField label="client-cert.pem" hint={t.grants.renewHint} onChange={setCertificate} />
    </Dialog>
  );
}

function Revoke({
  name,
  onRevoke,
  onClose,
}: Closing & { name: string; onRevoke: (allVolumes: boolean) => Promise<void> }) {
  const { t } = useMessages();
  const [allVolumes, setAllVolumes] = useState(false);
  return (
    <Dialog
      title={t.changes.of(t.grants.revoke, name)}
      action={t.grants.revoke}
      confirm={name}
      onClose={onClose}
      onDo={() => onRevoke(allVolumes)}
    >
      <p>{t.grants.loss}</p>
      <Check label={t.grants.allVolumes} value={allVolumes} onChange={setAllVolumes} />
    </Dialog>
  );
}
