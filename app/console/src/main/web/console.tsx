import type { ReactNode } from 'react';
import { useState } from 'react';
import { useConnection } from './api/events.ts';
import { useResource } from './api/live.ts';
import type { ProblemView, Task } from './api/model.ts';
import { usePolled } from './api/polled.ts';
import { AlertsPage, useActiveAlerts } from './pages/alerts.tsx';
import { AuditPage } from './pages/audit.tsx';
import { BackupsPage, RepositoryPage } from './pages/backups.tsx';
import { ClusterPage, useClusters } from './pages/cluster.tsx';
import { BackupFilesPage, SnapshotFilesPage } from './pages/file-browser.tsx';
import { FileHistoryPage } from './pages/file-history.tsx';
import { HostPage, HostsPage } from './pages/hosts.tsx';
import { OverviewPage } from './pages/overview.tsx';
import { ChangePassword } from './pages/password.tsx';
import { PoliciesPage, PolicyPage } from './pages/policies.tsx';
import { PoolPage, PoolsPage } from './pages/pools.tsx';
import { ReportsPage } from './pages/reports.tsx';
import { SettingsPage } from './pages/settings.tsx';
import { TasksPage } from './pages/tasks.tsx';
import { TrashPage } from './pages/trash.tsx';
import { VolumePage } from './pages/volume.tsx';
import { SnapshotsPage, VolumesPage } from './pages/volumes.tsx';
import { Action } from './components/action.tsx';
import { Opener } from './components/dialog.tsx';
import { Boundary, Empty, Page } from './components/page.tsx';
import { StartedTask } from './components/task.tsx';
import { titleOf } from './server-text.ts';
import { Link, to, useAddress } from './router.tsx';
import { SessionGate, useActorLabel, useSession } from './session.tsx';
import { chooseLanguage, chooseTheme, useLanguage, useTheme } from './settings.ts';
import { Mark, SignIn } from './sign-in.tsx';
import type { Messages } from './messages/index.ts';
import { useMessages } from './messages/index.ts';

export function Console() {
  return (
    <Boundary>
      <SessionGate signIn={(enter, problem) => <SignIn enter={enter} problem={problem} />}>
        <Shell />
      </SessionGate>
    </Boundary>
  );
}

/** The navigation groups: problems, storage, data protection and history. */
const GROUPS: (keyof Messages['pages'])[][] = [
  ['overview', 'alerts'],
  ['volumes', 'snapshots', 'pools', 'hosts', 'trash'],
  ['backups', 'policies', 'tasks', 'reports', 'audit'],
  ['settings'],
];

const PAGES: Record<keyof Messages['pages'] | 'clusters', (rest: string[]) => ReactNode> = {
  overview: () => <OverviewPage />,
  alerts: () => <AlertsPage />,
  volumes: ([system, id, part, ...place]) =>
    !system || !id ? (
      <VolumesPage />
    ) : part === 'history' ? (
      <FileHistoryPage system={system} id={id} place={place} />
    ) : (
      <VolumePage what="volumes" system={system} id={id} />
    ),
  snapshots: ([system, id, part, ...place]) =>
    !system || !id ? (
      <SnapshotsPage />
    ) : part === 'files' ? (
      <SnapshotFilesPage system={system} id={id} place={place} />
    ) : (
      <VolumePage what="snapshots" system={system} id={id} />
    ),
  backups: ([name, id, ...place]) =>
    !name ? (
      <BackupsPage />
    ) : id ? (
      <BackupFilesPage repository={name} id={id} place={place} />
    ) : (
      <RepositoryPage name={name} />
    ),
  pools: ([system, id]) => (system && id ? <PoolPage system={system} id={id} /> : <PoolsPage />),
  hosts: ([name]) => (name ? <HostPage name={name} /> : <HostsPage />),
  clusters: ([name, tab = 'status', prefix = '']) =>
    name ? <ClusterPage system={name} tab={tab} prefix={prefix} /> : <HostsPage />,
  trash: () => <TrashPage />,
  policies: ([id]) => (id === undefined ? <PoliciesPage /> : <PolicyPage key={id} id={id} />),
  tasks: () => <TasksPage />,
  reports: () => <ReportsPage />,
  audit: () => <AuditPage />,
  settings: ([part]) => <SettingsPage part={part} />,
};

function Shell() {
  const { t } = useMessages();
  const [first = 'overview', ...rest] = useAddress();
  const [isOpen, setOpen] = useState(false);
  const page = first in PAGES ? PAGES[first as keyof typeof PAGES] : undefined;
  return (
    <div className="shell">
      <a className="skip" href="#page">
        {t.skip}
      </a>
      <header className="top">
        <Link href="/" className="brand">
          <Mark /> Lumeo
        </Link>
        <button
          type="button"
          className="menu"
          aria-expanded={isOpen}
          aria-controls="navigation"
          onClick={() => setOpen(!isOpen)}
        >
          {t.menu}
        </button>
      </header>
      <nav id="navigation" className={isOpen ? 'open' : ''} aria-label={t.menu}>
        {GROUPS.map((group) => (
          <ul key={group[0]}>
            {group.map((each) => (
              <li key={each}>
                <Link
                  href={each === 'overview' ? '/' : `/${each}`}
                  aria-current={each === first ? 'page' : undefined}
                  onClick={() => setOpen(false)}
                >
                  {t.pages[each]}
                  <Boundary instead={null}>
                    {each === 'alerts' && <Firing />}
                    {each === 'tasks' && <Running />}
                  </Boundary>
                </Link>
              </li>
            ))}
            {group.includes('overview') && (
              <Boundary instead={null}>
                <Clusters current={first === 'clusters' ? rest[0] : undefined} onGo={() => setOpen(false)} />
              </Boundary>
            )}
          </ul>
        ))}
        <Person />
      </nav>
      <main id="page" tabIndex={-1}>
        <Lost />
        <Boundary instead={null}>
          <Faults />
        </Boundary>
        <Boundary key={[first, ...rest].join('/')}>{page ? page(rest) : <NoSuchPage />}</Boundary>
      </main>
      <Boundary instead={null}>
        <StartedTask />
      </Boundary>
    </div>
  );
}

function Clusters({ current, onGo }: { current: string | undefined; onGo: () => void }) {
  const { t } = useMessages();
  return useClusters().map((name) => (
    <li key={name}>
      <Link href={to('clusters', name)} aria-current={name === current ? 'page' : undefined} onClick={onGo}>
        {t.cluster.link(name)}
      </Link>
    </li>
  ));
}

function Firing() {
  const { t } = useMessages();
  const firing = useActiveAlerts().filter((alert) => alert.severity !== 'info' && !alert.silencedBy);
  return firing.length > 0 ? (
    <span className={firing.some((alert) => alert.severity === 'critical') ? 'tally critical' : 'tally'}>
      {firing.length} <span className="unseen">{t.alerts.states.firing}</span>
    </span>
  ) : null;
}

function Running() {
  const { t } = useMessages();
  const { data } = useResource<Task[]>('/tasks');
  const running = data?.filter((task) => task.state === 'running').length ?? 0;
  return running > 0 ? (
    <span className="tally quiet">
      {running} <span className="unseen">{t.tasks.states.running}</span>
    </span>
  ) : null;
}

/** The owner signs in with a link and has no password. */
const OWNER = 'owner';

/** Shows the current user and their preferences. */
function Person() {
  const { t } = useMessages();
  const actorLabel = useActorLabel();
  const { session, leave } = useSession();
  const language = useLanguage();
  const light = useTheme();
  return (
    <div className="person">
      <div className="choices">
        <select
          aria-label={t.settings.light}
          value={light}
          onChange={(event) => chooseTheme(event.target.value as typeof light)}
        >
          <option value="system">{t.settings.lights.system}</option>
          <option value="light">{t.settings.lights.light}</option>
          <option value="dark">{t.settings.lights.dark}</option>
        </select>
        <select
          aria-label={t.settings.language}
          value={language}
          onChange={(event) => chooseLanguage(event.target.value as typeof language)}
        >
          <option value="en">English</option>
          <option value="zh-CN">简体中文</option>
        </select>
      </div>
      <p>
        <strong>{session.user === OWNER ? actorLabel(session.owner.actor) : session.user}</strong>{' '}
        <span>{t.roles[session.role]}</span>
      </p>
      {session.user !== OWNER && (
        <Opener
          label={t.password.change}
          style="plain"
          needs="viewer"
          dialog={(onClose) => <ChangePassword onClose={onClose} />}
        />
      )}
      <Action label={t.signOut} style="plain" onDo={leave} />
      <small>Lumeo {session.version}</small>
    </div>
  );
}

/** A banner saying that the data is stale and will refresh automatically. */
function Lost() {
  const { t } = useMessages();
  return useConnection() === 'lost' ? (
    <p className="lost" role="status">
      {t.lost}
    </p>
  ) : null;
}

/** The server's failed components. They are polled, because alerts and events may be among them. */
function Faults() {
  const language = useLanguage();
  const { data } = usePolled<ProblemView[]>('/faults', 10_000);
  return data
    ?.filter((fault) => fault.code === 'component-failed')
    .map((fault) => (
      <p key={fault.subject} className="failure" role="alert">
        <strong>{titleOf(fault, language)}</strong>
        <br />
        {fault.detail}
      </p>
    ));
}

function NoSuchPage() {
  const { t } = useMessages();
  return (
    <Page title={t.noPage.title}>
      <Empty title={t.noPage.about(location.pathname)} about={<Link href="/">{t.noPage.next}</Link>} />
    </Page>
  );
}
