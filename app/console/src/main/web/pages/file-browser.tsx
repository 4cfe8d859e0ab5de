import { useCallback, useEffect, useState } from 'react';
import type { Resource } from '../api/live.ts';
import { useResource } from '../api/live.ts';
import type { BackupList, DirectoryListing, FileEntry } from '../api/model.ts';
import { get } from '../api/request.ts';
import { backupPath } from '../backups.ts';
import { bytes, moment } from '../format.ts';
import { Empty, Line, Loaded, Page, Section } from '../components/page.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { Link, to } from '../router.tsx';
import { at, find, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

/** Browses the files in a snapshot or backup. The end of the address, `place`, is a partition and directory names. */

export const NO_PARTITION = '-';

export function BackupFilesPage({ repository, id, place }: { repository: string; id: string; place: string[] }) {
  const { t, language } = useMessages();
  const backup = useResource<BackupList>(to('repositories', repository, 'backups')).data?.backups.find(
    ({ shortId }) => shortId === id,
  );
  return (
    <Page
      title={backup?.volume ?? id}
      within={{ title: repository, href: to('backups', repository) }}
      about={backup && t.browser.asOf(moment(backup.takenAt, language))}
    >
      <Directory
        key={to(id, ...place)}
        source={backupPath({ repository, shortId: id })}
        page={to('backups', repository, id)}
        place={place}
      />
    </Page>
  );
}

export function SnapshotFilesPage({ system, id, place }: { system: string; id: string; place: string[] }) {
  const { t, language } = useMessages();
  const snapshot = find(useStorage('snapshots', system).data, id);
  const history = snapshot?.originUuid && to('volumes', system, snapshot.originUuid, 'history');
  const within = { title: snapshot?.name ?? id, href: to('snapshots', system, id) };
  return (
    <Page
      title={snapshot?.origin ?? within.title}
      within={within}
      about={snapshot?.createdAt && t.browser.asOf(moment(snapshot.createdAt, language))}
    >
      <Directory
        key={to(id, ...place)}
        source={at(system, 'snapshots', id)}
        page={`${within.href}/files`}
        place={place}
        history={history}
      />
    </Page>
  );
}

/** Each request mounts the file system, and its content cannot change, so events do not reload it. */
export function useMounted<T>(path: string): Resource<T> {
  const [state, setState] = useState<{ data?: T; problem?: Error }>({});
  const reload = useCallback(
    () =>
      get<T>(path).then(
        (data) => setState({ data }),
        (problem: Error) => setState({ problem }),
      ),
    [path],
  );
  useEffect(() => void reload(), [reload]);
  return { data: state.data, problem: state.problem, reload };
}

/** @param history the page of the versions of the volume's files, if there is one */
function Directory({
  source,
  page,
  place,
  history,
}: {
  source: string;
  page: string;
  place: string[];
  history?: string | null | undefined;
}) {
  const { t, language } = useMessages();
  const [partition = NO_PARTITION, ...names] = place;
  const query = (...more: string[]): string =>
    `?path=${encodeURIComponent(`/${[...names, ...more].join('/')}`)}${partition === NO_PARTITION ? '' : `&partition=${encodeURIComponent(partition)}`}`;
  const listing = useMounted<DirectoryListing>(`${source}/files${query()}`);
  const download = ({ name, type }: FileEntry) => {
    const label = type === 'file' ? t.recovery.download : t.browser.archive;
    return (
      (type === 'file' || type === 'directory') && (
        <a href={`/api/v1${source}/content${query(name)}`} download aria-label={`${label}${t.marks.colon}${name}`}>
          {label}
        </a>
      )
    );
  };
  const columns: Column<FileEntry>[] = [
    {
      key: 'name',
      title: t.name,
      show: ({ name, type }) =>
        type === 'directory' ? <Link href={page + to(partition, ...names, name)}>{`${name}/`}</Link> : name,
      by: ({ name, type }) => `${type === 'directory' ? 'a' : 'b'}${name}`,
    },
    { key: 'type', title: t.kind, show: ({ type }) => t.browser.types[type], isExtra: true },
    {
      key: 'size',
      title: t.size,
      show: ({ type, sizeBytes }) => type === 'file' && bytes(sizeBytes),
      by: ({ sizeBytes }) => sizeBytes,
      isNumber: true,
    },
    {
      key: 'modified',
      title: t.browser.modified,
      show: ({ modifiedAt }) => moment(modifiedAt, language),
      by: ({ modifiedAt }) => modifiedAt,
      isExtra: true,
    },
    {
      key: 'download',
      title: t.backups.actions,
      show: (entry) => (
        <span className="row-actions">
          {download(entry)}
          {history && (
            <Link
              href={history + to(partition, ...names, entry.name)}
              aria-label={`${t.fileHistory.versions}${t.marks.colon}${entry.name}`}
            >
              {t.fileHistory.versions}
            </Link>
          )}
        </span>
      ),
    },
  ];
  return (
    <Section title={t.objects.files} about={<Breadcrumbs page={page} place={place} />}>
      <Loaded of={listing}>
        {({ partitions, entries, truncated }) =>
          partition === NO_PARTITION && partitions.length > 1 ? (
            <ul className="lines">
              {partitions.map(({ number, sizeBytes }) => (
                <Line
                  key={number}
                  title={<Link href={`${page}/${number}`}>{t.browser.partition(String(number))}</Link>}
                  about={bytes(sizeBytes)}
                >
                  {null}
                </Line>
              ))}
            </ul>
          ) : entries.length === 0 ? (
            <Empty title={t.browser.empty} />
          ) : (
            <>
              {truncated && <p className="hint">{t.browser.truncated(entries.length)}</p>}
              <Table
                label={`/${names.join('/')}`}
                columns={columns}
                rows={entries}
                id={({ name }) => name}
                text={({ name }) => name}
                sortedBy="name"
              />
            </>
          )
        }
      </Loaded>
    </Section>
  );
}

function Breadcrumbs({ page, place }: { page: string; place: string[] }) {
  const { t } = useMessages();
  return (
    <>
      <Link href={page}>{t.objects.allFiles}</Link>
      {place.map(
        (name, depth) =>
          (depth > 0 || name !== NO_PARTITION) && (
            <span key={depth}>
              {' › '}
              <Link href={page + to(...place.slice(0, depth + 1))}>
                {depth === 0 ? t.browser.partition(name) : name}
              </Link>
            </span>
          ),
      )}
    </>
  );
}
