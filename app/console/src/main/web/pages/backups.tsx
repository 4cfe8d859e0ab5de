import { refresh, useResource } from '../api/live.ts';
import type { Backup, Schemas, Task, Volume } from '../api/model.ts';
import type { History, LoadedRepository, Stored } from '../backups.ts';
import { backupPath, belongsTo, isBackupTask, useRepositories } from '../backups.ts';
import { bytes, moment } from '../format.ts';
import { Opener } from '../components/dialog.tsx';
import { Empty, Failure, Lines, Loaded, Page, Section } from '../components/page.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { State, Time } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import type { Located } from '../storage.ts';
import { pageOf, useStorage, useSystemLabel } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { AddRepository, BackUpNow, Forget, Prune, RemoveRepository, Restore, Verify } from './backup-actions.tsx';
import { TaskLine } from './tasks.tsx';

const RECENT_TASKS = 3;

/** Shows the repositories, how well each volume is protected, and the backup tasks. */
export function BackupsPage() {
  const { t } = useMessages();
  const repositories = useRepositories();
  const add = (
    <Opener label={t.backups.add} needs="administrator" dialog={(onClose) => <AddRepository onClose={onClose} />} />
  );
  return (
    <Page title={t.pages.backups} about={t.backups.about} actions={<BackUpNow />}>
      <Section title={t.backups.repositories} actions={add}>
        <Lines of={repositories} empty={<Empty title={t.backups.noRepository} about={t.backups.noRepositoryAbout} />}>
          {(repository) => <RepositoryLine key={repository.name + repository.address} repository={repository} />}
        </Lines>
      </Section>
      <Coverage histories={repositories.data?.flatMap(({ histories }) => histories) ?? []} />
      <BackupTasks />
    </Page>
  );
}

function RepositoryLine({ repository: { name, address, policies, problem, list } }: { repository: LoadedRepository }) {
  const { t } = useMessages();
  return (
    <li>
      <div>
        <strong>
          <Link href={to('backups', name)}>{name}</Link>
        </strong>
        <p>{`${address} · ${policies.length > 0 ? t.backups.usedBy(policies.join(t.marks.list)) : t.backups.noPolicy}`}</p>
        {list && <Usage repository={name} />}
        {problem && <Failure problem={problem} />}
      </div>
      <span>
        {problem && <State tone="critical">{t.backups.unavailable}</State>}
        {!problem && !list && <span className="loading">{t.loading}</span>}
        {list && <Summary backups={list.backups} unreadable={Object.keys(list.unreadable).length} />}
      </span>
    </li>
  );
}

function Usage({ repository }: { repository: string }) {
  const { t } = useMessages();
  const { data, problem } = useResource<Schemas['RepositoryUsage']>(to('repositories', repository, 'usage'));
  return problem ? (
    <Failure problem={problem} />
  ) : (
    data && <p>{t.backups.usage(bytes(data.sizeBytes), data.freeBytes === null ? null : bytes(data.freeBytes))}</p>
  );
}

/** Counts the damaged backups, or else the verified ones. */
function Summary({ backups, unreadable = 0 }: { backups: Backup[]; unreadable?: number }) {
  const { t } = useMessages();
  const damaged = unreadable + backups.filter(({ verification }) => verification?.damaged).length;
  const verified = backups.filter(({ verification }) => verification?.complete).length;
  if (damaged > 0) {
    return <State tone="critical">{t.backups.someDamaged(damaged, backups.length + unreadable)}</State>;
  }
  if (backups.length === 0) {
    return <State tone="quiet">{t.backups.none}</State>;
  }
  return (
    <State tone={verified === backups.length ? 'good' : 'quiet'}>
      {t.backups.someVerified(verified, backups.length)}
    </State>
  );
}

/** Lists every volume, so that those without a backup stand out. */
function Coverage({ histories }: { histories: History[] }) {
  const { t } = useMessages();
  const labelOf = useSystemLabel();
  const volumes = useStorage('volumes');
  const of = (volume: Volume): Stored[] => histories.filter((history) => belongsTo(history, volume)).flat();
  const columns: Column<Located<Volume>>[] = [
    { key: 'name', title: t.name, show: ({ name }) => name, by: ({ name }) => name },
    {
      key: 'system',
      title: t.hosts.one,
      show: ({ system }) => labelOf(system),
      by: ({ system }) => labelOf(system),
      isExtra: true,
    },
    {
      key: 'last',
      title: t.volumes.lastBackup,
      show: ({ backedUpAt }) =>
        backedUpAt ? <Time at={backedUpAt} /> : <State tone="warning">{t.backups.notBackedUp}</State>,
      by: ({ backedUpAt }) => backedUpAt ?? '',
    },
    {
      key: 'repositories',
      title: t.backups.repositories,
      show: (volume) => [...new Set(of(volume).map(({ repository }) => repository))].join(t.marks.list),
      isExtra: true,
    },
    {
      key: 'verification',
      title: t.backups.verification,
      show: (volume) => of(volume).length > 0 && <Summary backups={of(volume)} />,
      isExtra: true,
    },
  ];
  return (
    <Section title={t.pages.volumes}>
      <Loaded of={volumes}>
        {(rows) => (
          <Table
            label={t.backups.byVolume}
            columns={columns}
            rows={rows}
            id={pageOf}
            href={pageOf}
            text={({ name }) => name}
            sortedBy="name"
            isPart
          />
        )}
      </Loaded>
    </Section>
  );
}

function BackupTasks({ repository }: { repository?: string }) {
  const { t } = useMessages();
  const tasks = (useResource<Task[]>('/tasks').data ?? [])
    .filter((task) => isBackupTask(task) && (repository === undefined || task.object.split('/')[1] === repository))
    .toSorted((a, b) => b.startedAt.localeCompare(a.startedAt))
    .filter(({ state }, place) => state === 'running' || place < RECENT_TASKS);
  return (
    tasks.length > 0 && (
      <Section title={t.pages.tasks}>
        <ul className="lines">
          {tasks.map((task) => (
            <TaskLine key={task.id} task={task} />
          ))}
        </ul>
      </Section>
    )
  );
}

/** Shows the backups in a repository by volume, including volumes that were deleted or are on other machines. */
export function RepositoryPage({ name }: { name: string }) {
  const { t } = useMessages();
  const repositories = useRepositories(name);
  const repository = repositories.data?.[0];
  const content = {
    ...repositories,
    data: repository?.list,
    problem: repositories.problem ?? repository?.problem,
    reload: () => refresh('/repositories'),
  };
  const actions = repository && (
    <>
      <BackUpNow repository={name} />
      <Verify label={t.backups.verifyAll} of={name} path={to('repositories', name)} />
      <Prune repository={name} />
      {repository.named && <RemoveRepository name={name} />}
    </>
  );
  return (
    <Page
      title={name}
      within={{ title: t.pages.backups, href: '/backups' }}
      about={repository?.address}
      actions={actions}
    >
      {repositories.data?.length === 0 ? (
        <Empty title={t.gone} />
      ) : (
        <Loaded of={content}>
          {({ backups, unreadable }) => (
            <>
              <div className="calm">
                <Usage repository={name} />
              </div>
              {Object.entries(unreadable).map(([id, message]) => (
                <div key={id} className="failure" role="alert">
                  <strong>{t.backups.damaged}</strong>
                  <p lang="en">{message}</p>
                </div>
              ))}
              {backups.length === 0 && <Empty title={t.backups.none} />}
              {repository?.histories.map((history) => (
                <Section
                  key={history[0].history}
                  title={`${history[0].host}:${history[0].volume}`}
                  about={<Summary backups={history} />}
                >
                  <BackupTable label={history[0].volume} backups={history} />
                </Section>
              ))}
            </>
          )}
        </Loaded>
      )}
      <BackupTasks repository={name} />
    </Page>
  );
}

/** The backups of one volume in all repositories. */
export function VolumeBackups({ volume }: { volume: Located<Volume> }) {
  const { t } = useMessages();
  const repositories = useRepositories().data ?? [];
  const backups = repositories.flatMap(({ histories }) =>
    histories.filter((history) => belongsTo(history, volume)).flat(),
  );
  return (
    repositories.length > 0 && (
      <Section
        title={t.pages.backups}
        about={repositories.every(({ list }) => list) && <Summary backups={backups} />}
        actions={<BackUpNow volume={volume} />}
      >
        {repositories.map(({ name, problem }) => problem && <Failure key={name} problem={problem} />)}
        {backups.length > 0 && <BackupTable label={volume.name} backups={backups} />}
      </Section>
    )
  );
}

function BackupTable({ label, backups }: { label: string; backups: Stored[] }) {
  const { t, language } = useMessages();
  const { may } = useSession();
  const actions = (backup: Stored) => (
    <span className="row-actions">
      {may('administrator') && (
        <Link
          href={to('backups', backup.repository, backup.shortId)}
          aria-label={`${t.browser.browse}${t.marks.colon}${backup.name}`}
        >
          {t.browser.browse}
        </Link>
      )}
      <Restore backup={backup} />
      <Verify label={t.backups.verify} of={backup.name} path={backupPath(backup)} />
      <Forget backup={backup} />
    </span>
  );
  const columns: Column<Stored>[] = [
    {
      key: 'time',
      title: t.created,
      show: ({ takenAt, name }) => (
        <time dateTime={takenAt} title={name}>
          {moment(takenAt, language)}
        </time>
      ),
      by: ({ takenAt }) => takenAt,
    },
    { key: 'id', title: 'ID', show: ({ repository, shortId }) => `${repository} / ${shortId}`, isExtra: true },
    {
      key: 'source',
      title: t.backups.source,
      show: ({ owned, policy }) => (owned ? (policy ?? t.backups.manual) : t.backups.foreign),
      isExtra: true,
    },
    {
      key: 'data',
      title: t.backups.data,
      show: ({ dataBytes }) => bytes(dataBytes),
      by: ({ dataBytes }) => dataBytes,
      isNumber: true,
      isExtra: true,
    },
    {
      key: 'verification',
      title: t.backups.verification,
      show: (backup) => (
        <>
          <Verification backup={backup} />
          {backup.salvaged && t.marks.aside(t.backups.salvaged)}
          {backup.crashConsistent && t.marks.aside(t.held['crash-consistent'] ?? '')}
        </>
      ),
    },
    ...(may('operator') ? [{ key: 'actions', title: t.backups.actions, show: actions }] : []),
  ];
  return (
    <Table
      label={`${t.pages.backups}${t.marks.colon}${label}`}
      columns={columns}
      rows={backups}
      id={backupPath}
      text={({ name, id, takenAt }) => `${name} ${id} ${takenAt}`}
      sortedBy="time"
      isDescending
      isPart
    />
  );
}

function Verification({ backup: { verification } }: { backup: Backup }) {
  const { t } = useMessages();
  if (!verification) {
    return <State tone="quiet">{t.backups.unverified}</State>;
  }
  const { damaged, complete, at } = verification;
  return (
    <>
      <State tone={damaged ? 'critical' : 'good'}>
        {damaged ? t.backups.damaged : complete ? t.backups.verified : t.backups.sampled}
      </State>{' '}
      <Time at={at} />
    </>
  );
}
