import { useState } from 'react';
import type { FileChange, FileChanges, FileHistory, FileVersion, VersionPlace, Volume } from '../api/model.ts';
import { backupPath } from '../backups.ts';
import { bytes, moment } from '../format.ts';
import { TextField } from '../components/dialog.tsx';
import { Empty, Loaded, Page, Section } from '../components/page.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { Link, to } from '../router.tsx';
import { at, find, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { useSnapshotChoice } from './changes.tsx';
import { NO_PARTITION, useMounted } from './file-browser.tsx';

/** The versions of a volume's files, and the files that changed between two snapshots. `place` is as in the file browser. */

export function FileHistoryPage({ system, id, place }: { system: string; id: string; place: string[] }) {
  const { t } = useMessages();
  const volume = find(useStorage('volumes', system).data, id);
  const snapshots = (useStorage('snapshots', system).data ?? [])
    .filter(({ originUuid }) => originUuid === (volume?.uuid ?? id))
    .toSorted((a, b) => (b.createdAt ?? '').localeCompare(a.createdAt ?? ''));
  const [partition = NO_PARTITION, ...names] = place;
  const path = names.length === 0 ? '' : `${partition === NO_PARTITION ? '' : `${partition}:`}/${names.join('/')}`;
  return (
    <Page
      title={t.fileHistory.title}
      within={{ title: volume?.name ?? id, href: to('volumes', system, id) }}
      about={t.fileHistory.about}
    >
      <Search key={path} source={at(system, 'volumes', id, 'file-history')} path={path} />
      {snapshots.length > 1 && <Comparison system={system} snapshots={snapshots} />}
    </Page>
  );
}

function Search({ source, path }: { source: string; path: string }) {
  const { t } = useMessages();
  const [text, setText] = useState(path);
  const [query, setQuery] = useState(path && `path=${encodeURIComponent(path)}`);
  return (
    <Section title={t.fileHistory.versions}>
      <form
        className="query"
        onSubmit={(event) => {
          event.preventDefault();
          setQuery(
            `${text === path || /^(\d+:)?\/[^*?]*$/.test(text) ? 'path' : 'pattern'}=${encodeURIComponent(text)}`,
          );
        }}
      >
        <TextField
          label={t.fileHistory.wanted}
          hint={t.fileHistory.wantedHint}
          required
          value={text}
          onChange={setText}
        />
        <button type="submit" className="primary">
          {t.fileHistory.search}
        </button>
      </form>
      {query && <Versions key={query} request={`${source}?${query}`} />}
    </Section>
  );
}

function Versions({ request }: { request: string }) {
  const { t, language } = useMessages();
  const history = useMounted<FileHistory>(request);
  const columns: Column<FileVersion>[] = [
    { key: 'path', title: t.fileHistory.path, show: diskPath, by: diskPath },
    {
      key: 'size',
      title: t.size,
      show: ({ type, sizeBytes }) => type === 'file' && bytes(sizeBytes),
      by: ({ sizeBytes }) => sizeBytes,
      isNumber: true,
      isExtra: true,
    },
    {
      key: 'modified',
      title: t.browser.modified,
      show: ({ modifiedAt }) => moment(modifiedAt, language),
      by: ({ modifiedAt }) => modifiedAt,
      isExtra: true,
    },
    {
      key: 'last',
      title: t.fileHistory.lastIn,
      show: (version) => <LastPlace version={version} />,
      by: ({ last }) => last.takenAt,
    },
    {
      key: 'deleted',
      title: t.fileHistory.goneAt,
      show: ({ deletedIn }) => deletedIn && moment(deletedIn.takenAt, language),
      isExtra: true,
    },
    { key: 'download', title: t.backups.actions, show: (version) => <Download version={version} /> },
  ];
  return (
    <Loaded of={history}>
      {({ versions, snapshots, skipped }) => (
        <>
          {skipped.map((reason) => (
            <p key={reason} className="hint">
              {t.fileHistory.skipped(reason)}
            </p>
          ))}
          {versions.length === 0 ? (
            <Empty title={t.fileHistory.notFound(snapshots)} />
          ) : (
            <Table
              label={t.fileHistory.versions}
              columns={columns}
              rows={versions}
              id={(each) => `${each.first.id}${diskPath(each)}`}
              sortedBy="last"
              isDescending
            />
          )}
        </>
      )}
    </Loaded>
  );
}

function diskPath({ partition, path }: FileVersion): string {
  return partition === null ? path : `${partition}:${path}`;
}

function sourceOf({ kind, system, id }: VersionPlace): string {
  return kind === 'backup' ? backupPath({ repository: system, shortId: id }) : at(system, 'snapshots', id);
}

/** Links to the directory that has the version. */
function LastPlace({ version: { last, partition, path } }: { version: FileVersion }) {
  const { t, language } = useMessages();
  const page =
    last.kind === 'backup' ? to('backups', last.system, last.id) : to('snapshots', last.system, last.id, 'files');
  return (
    <>
      <Link href={page + to(String(partition ?? NO_PARTITION), ...path.split('/').slice(1, -1))}>{last.name}</Link>
      <p className="hint">{`${t.fileHistory.kinds[last.kind]} · ${moment(last.takenAt, language)}`}</p>
    </>
  );
}

/** A link, so that the browser streams it to the disk. */
function Download({ version: { type, last, partition, path } }: { version: FileVersion }) {
  const { t } = useMessages();
  const label = type === 'file' ? t.recovery.download : t.browser.archive;
  const query = `?path=${encodeURIComponent(path)}${partition === null ? '' : `&partition=${partition}`}`;
  return (
    (type === 'file' || type === 'directory') && (
      <a
        href={`/api/v1${sourceOf(last)}/content${query}`}
        download
        aria-label={`${label}${t.marks.colon}${path} · ${last.name}`}
      >
        {label}
      </a>
    )
  );
}

/** @param snapshots newest first */
function Comparison({ system, snapshots }: { system: string; snapshots: Volume[] }) {
  const { t } = useMessages();
  const older = useSnapshotChoice(t.fileHistory.older, snapshots.slice(1));
  const newer = useSnapshotChoice(t.fileHistory.newer, snapshots);
  const [request, setRequest] = useState('');
  return (
    <Section title={t.fileHistory.changes}>
      <form
        className="query"
        onSubmit={(event) => {
          event.preventDefault();
          if (older.snapshot && newer.snapshot) {
            setRequest(
              `${at(system, 'snapshots', newer.snapshot.uuid, 'file-changes')}?since=${encodeURIComponent(older.snapshot.uuid)}`,
            );
          }
        }}
      >
        {older.field}
        {newer.field}
        <button type="submit">{t.fileHistory.compare}</button>
      </form>
      {request && <Changes key={request} request={request} />}
    </Section>
  );
}

function Changes({ request }: { request: string }) {
  const { t } = useMessages();
  const found = useMounted<FileChanges>(request);
  const columns: Column<FileChange>[] = [
    {
      key: 'path',
      title: t.fileHistory.path,
      show: ({ path, oldPath }) => (oldPath ? `${oldPath} → ${path}` : path),
      by: ({ path }) => path,
    },
    {
      key: 'change',
      title: t.fileHistory.change,
      show: ({ change }) => t.fileHistory.changeKinds[change],
      by: ({ change }) => change,
    },
  ];
  return (
    <Loaded of={found}>
      {({ changes, truncated }) =>
        changes.length === 0 ? (
          <Empty title={t.fileHistory.noChanges} />
        ) : (
          <>
            {truncated && <p className="hint">{t.fileHistory.truncated(changes.length)}</p>}
            <Table
              label={t.fileHistory.changes}
              columns={columns}
              rows={changes}
              id={({ path }) => path}
              text={({ path }) => path}
              sortedBy="path"
            />
          </>
        )
      }
    </Loaded>
  );
}
