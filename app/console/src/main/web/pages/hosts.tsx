import type { ReactNode } from 'react';
import { useResource } from '../api/live.ts';
import type { System } from '../api/model.ts';
import { usePolled } from '../api/polled.ts';
import { bytes } from '../format.ts';
import { Empty, Loaded, Page, Section } from '../components/page.tsx';
import { Fact, Facts, State, Status, Time, byStatus } from '../components/widgets.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { Link, to } from '../router.tsx';
import { useMessages } from '../messages/index.ts';
import { AlertsOf } from './alerts.tsx';
import { Pools } from './pools.tsx';
import { Replicas } from './replicas.tsx';

/** Lists the managed systems and their reachability. */
export function HostsPage() {
  const { t } = useMessages();
  return (
    <Page title={t.pages.hosts} about={t.hosts.about}>
      <Systems />
    </Page>
  );
}

export function Systems() {
  const { t } = useMessages();
  const systems = usePolled<System[]>('/systems');
  const columns: Column<System>[] = [
    { key: 'state', title: t.state, show: (each) => <SystemStatus system={each} />, by: byStatus },
    { key: 'name', title: t.name, show: (each) => each.address, by: (each) => each.address },
    { key: 'where', title: t.hosts.where, show: (each) => each.location, isExtra: true },
    {
      key: 'free',
      title: t.free,
      show: known((each) => bytes(each.freeBytes)),
      by: (each) => each.freeBytes,
      isNumber: true,
    },
    {
      key: 'capacity',
      title: t.capacity,
      show: known((each) => bytes(each.sizeBytes)),
      by: (each) => each.sizeBytes,
      isNumber: true,
      isExtra: true,
    },
    {
      key: 'volumes',
      title: t.pages.volumes,
      show: known((each) => each.volumes),
      by: (each) => each.volumes,
      isNumber: true,
      isExtra: true,
    },
    {
      key: 'snapshots',
      title: t.pages.snapshots,
      show: known((each) => each.snapshots),
      by: (each) => each.snapshots,
      isNumber: true,
      isExtra: true,
    },
  ];
  const configure = <Link href="/settings/configuration">{t.hosts.toConfiguration}</Link>;
  return (
    <Loaded of={systems} empty={<Empty title={t.hosts.none} about={t.hosts.noneNext} action={configure} />}>
      {(all) => (
        <Table
          label={t.pages.hosts}
          rows={all}
          columns={columns}
          id={(each) => each.name}
          href={(each) => to('hosts', each.name)}
        />
      )}
    </Loaded>
  );
}

/** The values of a system that has never responded are unknown, not zero. */
function known(show: (system: System) => ReactNode): (system: System) => ReactNode {
  return (system) => (system.lastSeenAt === null ? '–' : show(system));
}

function SystemStatus({ system }: { system: System }) {
  const { t } = useMessages();
  return system.state === 'ok' ? (
    <Status of={system} />
  ) : (
    <State tone={system.status === 'ok' ? 'quiet' : system.status}>{t.hosts.states[system.state]}</State>
  );
}

/** Shows a warning above a list for each system whose data is missing or stale. */
export function UnreachableHosts() {
  const { t } = useMessages();
  return useResource<System[]>('/systems')
    .data?.filter(({ state }) => state !== 'ok')
    .map((system) => (
      <p key={system.name} className="calm">
        <SystemStatus system={system} />{' '}
        <Link href={to('hosts', system.name)}>{t.hosts.unanswered(system.address)}</Link>
      </p>
    ));
}

export function HostPage({ name }: { name: string }) {
  const { t } = useMessages();
  const systems = useResource<System[]>('/systems');
  const system = systems.data?.find((each) => each.name === name);
  return (
    <Page
      title={system?.address ?? (systems.data ? name : '…')}
      within={{ title: t.pages.hosts, href: '/hosts' }}
      about={system && <SystemStatus system={system} />}
    >
      <Loaded of={systems}>{() => (system ? <Details system={system} /> : <Empty title={t.gone} />)}</Loaded>
    </Page>
  );
}

function Details({ system }: { system: System }) {
  const { t } = useMessages();
  return (
    <>
      {system.problem && (
        <div className="failure" role="alert">
          <strong>{t.hosts.unanswered(system.address)}</strong>
          <p lang="en">{system.problem}</p>
        </div>
      )}
      <AlertsOf system={system.name} />
      <Facts>
        <Fact name={t.hosts.where}>
          <span lang="en">{system.location}</span>
        </Fact>
        <Fact name={t.hosts.lastSeenAt}>
          <Time at={system.lastSeenAt} none={t.never} />
        </Fact>
        {system.capabilities.includes('nodes') && (
          <Fact name={t.cluster.nodes}>
            <Link href={to('clusters', system.name)}>{t.cluster.link(system.name)}</Link>
          </Fact>
        )}
      </Facts>
      {system.lastSeenAt !== null && (
        <>
          <Section title={t.pages.pools}>
            <Pools system={system.name} />
          </Section>
          <Replicas system={system.name} />
        </>
      )}
    </>
  );
}
