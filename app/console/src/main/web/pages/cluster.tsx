import { useState } from 'react';
import type { Cluster } from '../api/cluster.ts';
import { useResource } from '../api/live.ts';
import type { Alert, System, Thresholds } from '../api/model.ts';
import { usePolled } from '../api/polled.ts';
import { change } from '../api/request.ts';
import { withoutAlert, zonesOf } from '../cluster.ts';
import { bytes, count, parseRate } from '../format.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Busiest } from '../components/busiest.tsx';
import { IoHistory } from '../components/io-history.tsx';
import { Empty, Line, Loaded, Page, Section } from '../components/page.tsx';
import { SpaceSummary } from '../components/space.tsx';
import { Fact, Facts, State } from '../components/widgets.tsx';
import { changed } from '../components/task.tsx';
import { Link, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import { statusOf } from '../status.ts';
import { at, useStorage } from '../storage.ts';
import { lineOf } from '../server-text.ts';
import { useMessages } from '../messages/index.ts';
import { Alerts, useActiveAlerts } from './alerts.tsx';
import { Nodes } from './nodes.tsx';
import { AccessKeys, Buckets, Files } from './object-storage.tsx';
import { Tiers } from './tiers.tsx';

/** The names of the systems that consist of nodes. */
export function useClusters(): string[] {
  const systems = useResource<System[]>('/systems').data ?? [];
  return systems.filter(({ capabilities }) => capabilities.includes('nodes')).map(({ name }) => name);
}

interface Of {
  system: string;
  cluster: Cluster;
}

const TABS = ['status', 'buckets', 'files', 'keys'] as const;

/** @param prefix the directory shown in the files tab */
export function ClusterPage({ system, tab, prefix }: { system: string; tab: string; prefix: string }) {
  const { t } = useMessages();
  const { may } = useSession();
  const shown = TABS.find((each) => each === tab) ?? 'status';
  return (
    <Page title={system} within={{ title: t.pages.hosts, href: '/hosts' }} about={t.cluster.about}>
      <nav className="parts" aria-label={t.cluster.link(system)}>
        {TABS.map((each) => (
          <Link key={each} href={to('clusters', system, each)} aria-current={each === shown ? 'page' : undefined}>
            {t.objects[each]}
          </Link>
        ))}
      </nav>
      {shown === 'status' && <ClusterStatus system={system} />}
      {shown === 'buckets' && <Buckets system={system} />}
      {shown === 'files' && <Files system={system} prefix={prefix} />}
      {shown === 'keys' &&
        (may('administrator') ? <AccessKeys system={system} /> : <Empty title={t.settings.forAdministrators} />)}
    </Page>
  );
}

/** Shows problems, capacity, repair progress and nodes. */
function ClusterStatus({ system }: { system: string }) {
  const { t } = useMessages();
  const state = usePolled<Cluster>(at(system, 'cluster'));
  const alerts = useActiveAlerts().filter((alert) => alert.system === system);
  const pool = useStorage('pools', system).data?.[0];
  const thresholds = pool?.thresholds ?? null;
  const ofNodes = { system, alerts, thresholds };
  return (
    <Loaded of={state}>
      {(cluster) => (
        <>
          <Problems cluster={cluster} alerts={alerts} />
          <div className="two">
            <Space cluster={cluster} thresholds={thresholds} />
            <Healing system={system} cluster={cluster} />
          </div>
          {pool && <IoHistory system={system} uuid={pool.uuid} pool={pool.uuid} />}
          {pool && <Busiest system={system} pool={pool.uuid} />}
          {cluster.nodes.some(({ performanceTier }) => performanceTier) && <Tiers system={system} />}
          {zonesOf(cluster.nodes).map(([zone, nodes]) => (
            <Nodes
              key={zone}
              title={zone ? t.cluster.datanodesIn(zone) : t.cluster.datanodes}
              nodes={nodes}
              {...ofNodes}
            />
          ))}
          <div className="two">
            <Nodes
              title={t.cluster.masters}
              nodes={cluster.nodes.filter(({ role }) => role === 'master')}
              {...ofNodes}
            />
            <Nodes
              title={t.cluster.gateways}
              nodes={cluster.nodes.filter(({ role }) => role === 'gateway')}
              {...ofNodes}
            />
          </div>
        </>
      )}
    </Loaded>
  );
}

/** Shows alerts and the masters' current problems, which take several minutes to become alerts. */
function Problems({
  cluster: { problems, alertCodes, notes, health, healthReason, stale },
  alerts,
}: Pick<Of, 'cluster'> & { alerts: Alert[] }) {
  const { t, language } = useMessages();
  const isExplained = problems.length > 0 || health === 'ok' || statusOf(alerts) !== 'ok';
  const [first, ...others] = isExplained
    ? withoutAlert(problems, alertCodes, alerts).map((each) => lineOf(each, language))
    : [healthReason];
  const isHealthy = problems.length === 0 && health === 'ok' && statusOf(alerts) === 'ok';
  return (
    <Section title={isHealthy ? t.overview.health : t.overview.needs}>
      {alerts.length > 0 && <Alerts alerts={alerts} />}
      {first !== undefined && (
        <div className="failure" role="status">
          <strong>{first}</strong>
          {others.map((each) => (
            <p key={each}>{each}</p>
          ))}
        </div>
      )}
      {notes.map((note) => (
        <p key={note.title} className="hint">
          {lineOf(note, language)}
        </p>
      ))}
      {(stale || isHealthy) && (
        <p className="calm">
          <State tone={stale ? 'warning' : 'good'}>{stale ? t.cluster.stale : t.overview.nothing}</State>{' '}
          {stale && t.cluster.staleAbout}
        </p>
      )}
    </Section>
  );
}

function Space({
  cluster: { poolSpace, space, usable },
  thresholds,
}: Pick<Of, 'cluster'> & { thresholds: Thresholds | null }) {
  const { t } = useMessages();
  return (
    <Section title={t.capacity}>
      <SpaceSummary space={poolSpace} thresholds={thresholds} />
      <p className="hint">{t.space.replicas(usable.replicas)}</p>
      <p className="hint">
        {t.cluster.spaceAbout(
          bytes(space.allocatedBytes),
          bytes(space.validBytes),
          bytes(space.usedBytes),
          bytes(space.reserveBytes),
        )}
      </p>
      {space.failedBytes > 0 && <p className="error">{t.cluster.failedSpace(bytes(space.failedBytes))}</p>}
    </Section>
  );
}

function Healing({ system, cluster }: Of) {
  const { t, language } = useMessages();
  const { may } = useSession();
  const { healing, rebalancing, repairBytesPerSecond } = cluster;
  const path = at(system, 'cluster');
  return (
    <Section title={t.cluster.healing}>
      <Facts>
        {(['extents', 'degraded', 'unavailable', 'damaged'] as const).map((what) => (
          <Fact key={what} name={t.cluster.counts[what]}>
            {count(healing[what], language)}
          </Fact>
        ))}
        <Fact name={t.cluster.speed}>
          {repairBytesPerSecond === 0 ? t.cluster.noLimit : `${bytes(repairBytesPerSecond)}/s`}
        </Fact>
      </Facts>
      <ul className="lines">
        {healing.copies.map(({ pid, target, purpose, copiedBytes, remainingBytes }) => (
          <Line
            key={`${pid} ${target}`}
            title={t.cluster.purposes[purpose] ?? purpose}
            about={t.cluster.copying(String(pid), target, bytes(remainingBytes))}
          >
            <progress
              aria-label={t.cluster.copying(String(pid), target, bytes(remainingBytes))}
              max={copiedBytes + remainingBytes || 1}
              value={copiedBytes}
            />
          </Line>
        ))}
        {healing.waiting.map(({ extents, reason }) => (
          <Line key={reason} title={t.cluster.waiting(count(extents, language))} about={reason}>
            {null}
          </Line>
        ))}
      </ul>
      {may('operator') && (
        <div className="actions">
          <Action
            label={rebalancing ? t.cluster.stopRebalance : t.cluster.rebalance}
            onDo={() => change('PATCH', path, { rebalancing: !rebalancing }).then(changed)}
          />
          <Opener
            label={t.cluster.speed}
            dialog={(onClose) => <RepairSpeed path={path} now={repairBytesPerSecond} onClose={onClose} />}
          />
        </div>
      )}
    </Section>
  );
}

function RepairSpeed({ path, now, onClose }: Closing & { path: string; now: number }) {
  const { t } = useMessages();
  const [text, setText] = useState(now === 0 ? '' : bytes(now));
  const repairBytesPerSecond = ['', '0'].includes(text.trim()) ? 0 : parseRate(text);
  return (
    <Dialog
      title={t.cluster.speed}
      action={t.save}
      isReady={repairBytesPerSecond !== null}
      onDo={() => change('PATCH', path, { repairBytesPerSecond }).then(changed)}
      onClose={onClose}
    >
      <TextField
        label={t.cluster.perSecond}
        hint={t.cluster.speedHint}
        error={repairBytesPerSecond === null ? t.sizeError : null}
        value={text}
        onChange={setText}
      />
    </Dialog>
  );
}
