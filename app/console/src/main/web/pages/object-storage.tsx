import { useState } from 'react';
import type { AccessKey, DirectoryPage, IssuedKey, S3Bucket } from '../api/cluster.ts';
import { refresh, useResource } from '../api/live.ts';
import type { Role } from '../api/model.ts';
import { change } from '../api/request.ts';
import { bytes, parseBytes } from '../format.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Empty, Line, Lines, Loaded, Section } from '../components/page.tsx';
import { Command, State, Time } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import { at } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { DeleteButton, ROLES } from './settings.tsx';
import { Suggested } from '../components/suggested.tsx';

/** The S3 buckets, files and access keys of a cluster. */

const PAGE_SIZE = 100;
const SEPARATOR = ',';
const KEY_DAYS = [0, 1, 30, 90, 365];

/** The prefix is one segment of the address, since `..` and an empty name are valid in it. */
const directoryAddress = (system: string, prefix: string): string => to('clusters', system, 'files', prefix);

export function Buckets({ system }: { system: string }) {
  const { t } = useMessages();
  const { may } = useSession();
  const path = at(system, 's3-buckets');
  const buckets = useResource<S3Bucket[]>(path);
  const create = (
    <Opener
      label={t.objects.newBucket}
      style="primary"
      dialog={(onClose) => <NewBucket path={path} onClose={onClose} />}
    />
  );
  return (
    <Section title={t.objects.buckets} about={t.objects.bucketsAbout} actions={create}>
      <Lines of={buckets} empty={<Empty title={t.objects.noBuckets} />}>
        {(bucket) => {
          const { name, createdAt, keepsVersions, quotaBytes, usedBytes, publicPrefixes } = bucket;
          return (
            <Line
              key={name}
              title={<Link href={directoryAddress(system, `${name}/`)}>{name}</Link>}
              about={keepsVersions ? t.objects.versioned : t.objects.unversioned}
            >
              {publicPrefixes.length > 0 && (
                <State tone="warning">{t.objects.isPublic(publicPrefixes.join(t.marks.list))}</State>
              )}
              {quotaBytes !== null && <span>{t.objects.usage(bytes(usedBytes), bytes(quotaBytes))}</span>}
              {createdAt && (
                <span>
                  {t.created} <Time at={createdAt} />
                </span>
              )}
              <Opener
                label={t.change}
                of={name}
                needs="administrator"
                dialog={(onClose) => <EditBucket path={path} bucket={bucket} onClose={onClose} />}
              />
              {may('administrator') && (
                <DeleteButton
                  name={name}
                  path={path + to(name)}
                  title={t.changes.of(t.delete, name)}
                  loss={t.objects.bucketLoss}
                />
              )}
            </Line>
          );
        }}
      </Lines>
    </Section>
  );
}

function NewBucket({ path, onClose }: Closing & { path: string }) {
  const { t } = useMessages();
  const [name, setName] = useState('');
  const create = (): Promise<void> => change('POST', path, { name }).then(() => refresh(path));
  return (
    <Dialog title={t.objects.newBucket} action={t.create} isReady={name !== ''} onClose={onClose} onDo={create}>
      <TextField label={t.name} hint={t.objects.bucketNameHint} value={name} onChange={setName} />
    </Dialog>
  );
}

/** Sends only the edited fields, because their text does not represent every value exactly. */
function EditBucket({ path, bucket, onClose }: Closing & { path: string; bucket: S3Bucket }) {
  const { t } = useMessages();
  const [quota, setQuota] = useState<string | null>(null);
  const [prefixes, setPrefixes] = useState<string | null>(null);
  const quotaBytes = quota === null ? null : quota.trim() === '' ? 0 : parseBytes(quota) || null;
  const isInvalid = quota !== null && quotaBytes === null;
  const publicPrefixes = prefixes?.split(SEPARATOR).flatMap((prefix) => prefix.trim() || []) ?? null;
  const save = (): Promise<void> =>
    change('PATCH', path + to(bucket.name), { quotaBytes, publicPrefixes }).then(() => refresh(path));
  return (
    <Dialog
      title={t.changes.of(t.change, bucket.name)}
      action={t.save}
      isReady={!isInvalid && (quota ?? prefixes) !== null}
      onClose={onClose}
      onDo={save}
    >
      <TextField
        label={t.objects.quota}
        hint={t.objects.quotaHint}
        error={isInvalid ? t.sizeError : undefined}
        value={quota ?? (bucket.quotaBytes === null ? '' : bytes(bucket.quotaBytes))}
        onChange={setQuota}
      />
      <TextField
        label={t.objects.publicPrefixes}
        hint={t.objects.publicHint}
        value={prefixes ?? bucket.publicPrefixes.join(SEPARATOR)}
        onChange={setPrefixes}
      />
    </Dialog>
  );
}

export function Files({ system, prefix }: { system: string; prefix: string }) {
  const { t } = useMessages();
  const { may } = useSession();
  const [cursors, setCursors] = useState<string[]>([]);
  const query = `prefix=${encodeURIComponent(prefix)}&after=${encodeURIComponent(cursors.at(-1) ?? '')}&limit=${PAGE_SIZE}`;
  const page = useResource<DirectoryPage>(`${at(system, 'files')}?${query}`);
  // S3 clients store an empty object with the name of its directory.
  const nameOf = (path: string): string => path.slice(prefix.length) || path;
  return (
    <Section title={t.objects.files} about={prefix && <Breadcrumbs system={system} prefix={prefix} />}>
      <Loaded of={page}>
        {({ directories, files, next }) => (
          <>
            {directories.length + files.length === 0 && (
              <Empty
                title={t.objects.noFiles}
                about={t.objects.noFilesNext}
                action={<Suggested task="upload" system={system} path={prefix} />}
              />
            )}
            <ul className="lines">
              {directories.map((path) => (
                <Line
                  key={path}
                  title={<Link href={directoryAddress(system, path)}>{nameOf(path)}</Link>}
                  about={t.objects.directory}
                >
                  {null}
                </Line>
              ))}
              {files.map(({ id, path, sizeBytes, modifiedAt }) => (
                <Line key={id} title={nameOf(path)} about={bytes(sizeBytes)}>
                  <Time at={modifiedAt} />
                  {may('administrator') && (
                    <a
                      href={`/api/v1${at(system, 'files', id, 'download')}`}
                      download
                      aria-label={`${t.objects.download}${t.marks.colon}${nameOf(path)}`}
                    >
                      {t.objects.download}
                    </a>
                  )}
                  <DeleteButton
                    name={nameOf(path)}
                    path={at(system, 'files', id)}
                    title={t.changes.of(t.delete, path)}
                    loss={t.objects.fileLoss}
                  />
                </Line>
              ))}
            </ul>
            <div className="actions">
              {cursors.length > 0 && (
                <button type="button" onClick={() => setCursors(cursors.slice(0, -1))}>
                  {t.objects.previous}
                </button>
              )}
              {next !== null && (
                <button type="button" onClick={() => setCursors([...cursors, next])}>
                  {t.objects.next}
                </button>
              )}
            </div>
          </>
        )}
      </Loaded>
    </Section>
  );
}

function Breadcrumbs({ system, prefix }: { system: string; prefix: string }) {
  const { t } = useMessages();
  return (
    <>
      <Link href={directoryAddress(system, '')}>{t.objects.allFiles}</Link>
      {[...prefix.matchAll(/[^/]*\//g)].map(({ 0: name, index }) => (
        <span key={index}>
          {' › '}
          <Link href={directoryAddress(system, prefix.slice(0, index) + name)}>{name}</Link>
        </span>
      ))}
    </>
  );
}

export function AccessKeys({ system }: { system: string }) {
  const { t } = useMessages();
  const path = at(system, 'keys');
  const keys = useResource<AccessKey[]>(path);
  const [issued, setIssued] = useState<IssuedKey | null>(null);
  const create = (
    <Opener
      label={t.objects.newKey}
      style="primary"
      dialog={(onClose) => <NewKey path={path} onClose={onClose} onIssued={setIssued} />}
    />
  );
  return (
    <Section title={t.objects.keys} about={t.objects.keysAbout} actions={create}>
      {issued && (
        <div className="once" role="status">
          <strong>{t.objects.secret(issued.key.name)}</strong>
          <Command text={`export AWS_ACCESS_KEY_ID=${issued.key.id} AWS_SECRET_ACCESS_KEY=${issued.secret}`} />
        </div>
      )}
      <Lines of={keys} empty={<Empty title={t.objects.noKeys} />}>
        {({ id, name, role, prefixes, expiresAt, suspended }) => (
          <Line
            key={id}
            title={name}
            about={[
              id,
              t.roles[role],
              prefixes.length > 0 ? t.settings.onlyFor(prefixes.join(t.marks.list)) : t.objects.allBuckets,
            ].join(' · ')}
          >
            {suspended && (
              <>
                <State tone="warning">{t.objects.suspended}</State>
                <Action
                  label={t.objects.confirm}
                  of={name}
                  onDo={() => change('POST', path + to(name, 'confirm')).then(keys.reload)}
                />
              </>
            )}
            <span>
              {t.settings.expires} <Time at={expiresAt} none={t.never} />
            </span>
            <DeleteButton
              name={name}
              path={path + to(name)}
              title={t.changes.of(t.delete, name)}
              loss={t.objects.keyLoss}
            />
          </Line>
        )}
      </Lines>
    </Section>
  );
}

function NewKey({ path, onClose, onIssued }: Closing & { path: string; onIssued: (key: IssuedKey) => void }) {
  const { t } = useMessages();
  const [name, setName] = useState('');
  const [role, setRole] = useState<Role>('operator');
  const [limits, setLimits] = useState('');
  const [days, setDays] = useState(0);
  const [id, setId] = useState('');
  const [secret, setSecret] = useState('');
  const create = async (): Promise<void> => {
    const prefixes = limits.split(',').flatMap((limit) => limit.trim() || []);
    const issued = await change<IssuedKey>('POST', path, {
      name,
      role,
      prefixes,
      validForSeconds: days === 0 ? null : days * 86_400,
      ...(id && { id, secret }),
    });
    if (!id) {
      onIssued(issued);
    }
    await refresh(path);
  };
  return (
    <Dialog title={t.objects.newKey} action={t.create} isReady={name !== ''} onClose={onClose} onDo={create}>
      <TextField label={t.name} hint={t.settings.tokenNameHint} value={name} onChange={setName} />
      <Choice
        label={t.settings.role}
        hint={t.objects[role]}
        value={role}
        onChange={setRole}
        of={ROLES.map((each) => [each, t.roles[each]])}
      />
      <TextField label={t.settings.scopes} hint={t.objects.prefixesHint} value={limits} onChange={setLimits} />
      <Choice
        label={t.settings.expires}
        value={days}
        onChange={setDays}
        of={KEY_DAYS.map((each) => [each, each === 0 ? t.never : t.days(each)])}
      />
      <TextField label={t.objects.oldId} hint={t.objects.oldIdHint} value={id} onChange={setId} />
      {id && (
        <TextField
          label={t.backups.fields.secretAccessKey}
          type="password"
          autoComplete="new-password"
          value={secret}
          onChange={setSecret}
        />
      )}
    </Dialog>
  );
}
