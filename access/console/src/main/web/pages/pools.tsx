import { useState } from 'react';
import { useResource } from '../api/live.ts';
import type { Allocation, HostPool, ServedPool, System, Volume } from '../api/model.ts';
import { bytes, count } from '../format.ts';
import { AllocationMap } from '../parts/allocation-map.tsx';
import { Futures } from '../parts/future.tsx';
import type { Tone } from '../parts/small.tsx';
import { Bar, Command, Fact, Facts, Health, State, Usage } from '../parts/small.tsx';
import { Empty, Loaded, Page, Section } from '../parts/page.tsx';
import type { Column } from '../parts/table.tsx';
import { Table } from '../parts/table.tsx';
import { to } from '../router.tsx';
import { inFolder, isServedHere, nameOf, useServed } from '../served.ts';
import { useSession } from '../session.tsx';
import { useWords } from '../words/index.ts';
import { GrowHostPool } from './host-changes.tsx';
import { Unseen, isUnseen } from './hosts.tsx';

/** The pool that this server serves, in full; then those of all hosts. */
export function PoolsPage() {
  const { t } = useWords();
  const pools = useServed();
  const systems = useResource<System[]>('/systems');
  return (
    <Page title={t.pages.pools} about={t.pools.about}>
      <Loaded of={pools}>
        {(all) => (
          <>
            {all.map((pool) => (
              <Served key={pool.uuid} pool={pool} name={nameOf(pool, systems.data)} />
            ))}
          </>
        )}
      </Loaded>
      <Loaded of={systems}>
        {(all) => (
          <>
            {all
              .filter((system) => !pools.data?.some((pool) => isServedHere(system, pool)))
              .map((system) => (
                <PoolsOf key={system.name} system={system} />
              ))}
            {all.length === 0 && pools.data?.length === 0 && (
              <Empty title={t.pools.none}>
                <p>{t.pools.noneNext}</p>
                <Command text="lumeo up /srv/pool" />
              </Empty>
            )}
          </>
        )}
      </Loaded>
    </Page>
  );
}

const MODES: Record<ServedPool['mode'], Tone> = {
  write: 'good',
  'out-of-data-space': 'critical',
  'out-of-metadata-space': 'critical',
  'read-only': 'warning',
  fail: 'critical',
};

function Served({ pool, name }: { pool: ServedPool; name: string }) {
  const { t, language } = useWords();
  return (
    <Section
      title={name}
      about={<State tone={MODES[pool.mode]}>{t.pools.modes[pool.mode]}</State>}
    >
      {pool.needsCheck && (
        <div className="failure" role="alert">
          <strong>{t.pools.needsCheck}</strong>
          <p>{t.pools.needsCheckAbout}</p>
          <Command text={`lumeo pool check${inFolder(pool)}`} />
        </div>
      )}
      <div className="two">
        <Filled
          title={t.pools.data}
          size={pool.dataSizeBytes}
          used={pool.dataUsedBytes}
          mark={pool.dataSizeBytes - pool.lowWaterBytes}
        />
        <Filled title={t.pools.metadata} size={pool.metadataSizeBytes} used={pool.metadataUsedBytes} />
      </div>
      <Facts>
        <Fact name={t.pools.promised}>
          {bytes(pool.virtualSizeBytes)}
          <p className="hint">
            {t.pools.overProvisioning(
              times(pool.overProvisioning, language),
              times(pool.overProvisioningWithoutSnapshots, language),
            )}
          </p>
        </Fact>
        <Fact name={t.pools.grows}>
          {pool.autoExtendStepBytes
            ? t.pools.growsBy(bytes(pool.autoExtendStepBytes), bytes(pool.autoExtendMaximumBytes))
            : t.pools.growsNot}
        </Fact>
        <Fact name={t.pools.block}>{bytes(pool.dataBlockSizeBytes)}</Fact>
        <Fact name={t.pages.volumes}>{pool.volumeCount}</Fact>
        <Fact name={t.pages.snapshots}>{pool.snapshotCount}</Fact>
      </Facts>
      <Map pool={pool.name} />
      <Takers pool={pool} />
      <h3>{t.pools.future}</h3>
      <Futures uuid={pool.uuid} />
    </Section>
  );
}

/** 1.4, 12, 1,495: as much of it as says something. */
function times(value: number, language: string): string {
  return count(value < 10 ? Math.round(value * 10) / 10 : Math.round(value), language);
}

function Map({ pool }: { pool: string }) {
  const { t } = useWords();
  const allocation = useResource<Allocation>(`/pools/${encodeURIComponent(pool)}/allocation`).data;
  return allocation ? (
    <>
      <h3>{t.pools.map}</h3>
      <AllocationMap of={allocation} />
    </>
  ) : null;
}

const TAKERS = 8;

/** Who holds the most of it. */
function Takers({ pool }: { pool: ServedPool }) {
  const { t } = useWords();
  const volumes = useResource<Volume[]>('/volumes').data ?? [];
  const most = volumes.toSorted((a, b) => b.mappedBytes - a.mappedBytes).slice(0, TAKERS);
  const largest = most[0]?.mappedBytes ?? 0;
  return largest > 0 ? (
    <div className="takers">
      <h3>{t.pools.takers}</h3>
      <ol>
        {most
          .filter((each) => each.mappedBytes > 0)
          .map((each) => (
            <li key={each.name}>
              <span>{each.name}</span>
              <Bar
                isSmall
                label={each.name}
                whole={Math.max(largest, pool.dataUsedBytes)}
                shares={[{ kind: 'used', label: t.used, value: each.mappedBytes }]}
              />
              <span className="number">{bytes(each.mappedBytes)}</span>
            </li>
          ))}
      </ol>
    </div>
  ) : null;
}

function PoolsOf({ system }: { system: System }) {
  const { t } = useWords();
  const pools = useResource<HostPool[]>(`/systems/${encodeURIComponent(system.name)}/pools`);
  const columns: Column<HostPool>[] = [
    { key: 'name', title: t.name, show: (each) => each.path || each.name, by: (each) => each.path || each.name },
    { key: 'kind', title: t.kind, show: (each) => t.held[each.kind] ?? each.kind, by: (each) => each.kind, isExtra: true },
    { key: 'state', title: t.state, show: (each) => <Health of={each} />, by: (each) => each.health, isExtra: true },
    {
      key: 'data',
      title: t.pools.data,
      show: (each) => <Usage label={each.name} used={each.usedBytes ?? 0} whole={each.sizeBytes} />,
      by: (each) => (each.usedBytes ?? 0) / (each.sizeBytes || 1),
    },
    {
      key: 'metadata',
      title: t.pools.metadata,
      show: (each) =>
        each.metadataSizeBytes !== null && (
          <Usage label={each.name} used={each.metadataUsedBytes ?? 0} whole={each.metadataSizeBytes} />
        ),
      isExtra: true,
    },
    { key: 'size', title: t.size, show: (each) => bytes(each.sizeBytes), by: (each) => each.sizeBytes, isNumber: true },
  ];
  return (
    <Section title={system.name}>
      {isUnseen(system) ? (
        <Unseen system={system} />
      ) : (
        <Loaded of={pools}>
          {(all) =>
            all.length === 0 ? (
              <p className="hint">{t.none}</p>
            ) : (
              <Table
                label={system.name}
                rows={all}
                columns={columns}
                id={(each) => each.uuid || each.name}
                href={(each) => to('pools', system.name, each.name)}
              />
            )
          }
        </Loaded>
      )}
    </Section>
  );
}

/** A pool of a host. */
export function PoolPage({ system, name }: { system: string; name: string }) {
  const { t } = useWords();
  const { may } = useSession();
  const pools = useResource<HostPool[]>(`/systems/${encodeURIComponent(system)}/pools`);
  const [isGrowing, setGrowing] = useState(false);
  const it = pools.data?.find((each) => each.name === name && each.thin);
  return (
    <Page
      title={name}
      within={{ title: system, href: to('hosts', system) }}
      actions={
        it &&
        may('operator') && (
          <button type="button" className="primary" onClick={() => setGrowing(true)}>
            {t.hostChanges.grow}
          </button>
        )
      }
    >
      <Loaded of={pools}>
        {(all) => {
          const pool = all.find((each) => each.name === name);
          return pool ? <PoolOfHost pool={pool} /> : <Empty title={t.pools.gone(name)} />;
        }}
      </Loaded>
      {it && isGrowing && <GrowHostPool system={system} pool={it} onClose={() => setGrowing(false)} />}
    </Page>
  );
}

function PoolOfHost({ pool }: { pool: HostPool }) {
  const { t } = useWords();
  return (
    <>
      <div className="two">
        <Filled title={t.pools.data} size={pool.sizeBytes} used={pool.usedBytes ?? 0} />
        {pool.metadataSizeBytes !== null && (
          <Filled title={t.pools.metadata} size={pool.metadataSizeBytes} used={pool.metadataUsedBytes ?? 0} />
        )}
      </div>
      <Facts>
        <Fact name={t.kind}>{t.held[pool.kind] ?? pool.kind}</Fact>
        <Fact name={t.state}>
          <Health of={pool} />
        </Fact>
        <Fact name={t.size}>{bytes(pool.sizeBytes)}</Fact>
        {pool.options && (
          <>
            <Fact name={t.pools.discards}>{pool.options.discards}</Fact>
            <Fact name={t.pools.newBlocks}>{pool.options.zeroNewBlocks ? t.pools.zeroed : t.pools.notZeroed}</Fact>
            <Fact name={t.pools.whenFull}>{pool.options.errorIfNoSpace ? t.pools.writesFail : t.pools.writesWait}</Fact>
          </>
        )}
        <Fact name="UUID">{pool.uuid}</Fact>
      </Facts>
      {pool.thin && (
        <Section title={t.pools.future}>
          <Futures uuid={pool.uuid} />
        </Section>
      )}
    </>
  );
}

function Filled({ title, size, used, mark }: { title: string; size: number; used: number; mark?: number }) {
  const { t } = useWords();
  return (
    <div>
      <h3>{title}</h3>
      <Bar
        label={title}
        whole={size}
        {...(mark === undefined ? {} : { mark })}
        shares={[
          { kind: 'used', label: t.used, value: used },
          { kind: 'free', label: t.free, value: size - used },
        ]}
      />
    </div>
  );
}
