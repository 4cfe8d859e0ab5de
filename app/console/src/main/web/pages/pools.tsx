import { useResource } from '../api/live.ts';
import type { Allocation, Pool, PoolSpace } from '../api/model.ts';
import { bytes } from '../format.ts';
import { AllocationMap } from '../components/allocation-map.tsx';
import { Opener } from '../components/dialog.tsx';
import { ForecastCharts } from '../components/forecast.tsx';
import { Busiest } from '../components/busiest.tsx';
import { IoHistory } from '../components/io-history.tsx';
import { Empty, Loaded, Page, Section } from '../components/page.tsx';
import { Fullness, SpaceSummary } from '../components/space.tsx';
import { byStatus, Fact, Facts, Filled, Status, Usage } from '../components/widgets.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { to } from '../router.tsx';
import type { Located } from '../storage.ts';
import { at, find, useAddress, useStorage, useSystem } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { AlertsOf } from './alerts.tsx';
import { GrowPool } from './changes.tsx';
import { UnreachableHosts } from './hosts.tsx';
import { PropertiesSection } from './properties.tsx';
import { Replicas } from './replicas.tsx';
import { ClearDiskErrors, ScrubPool } from './scrub.tsx';
import { TrashLine } from './trash.tsx';
import { Volumes } from './volumes.tsx';
import { Suggested } from '../components/suggested.tsx';

/** The pools of all systems in one list. */
export function PoolsPage() {
  const { t } = useMessages();
  return (
    <Page title={t.pages.pools} about={t.pools.about}>
      <UnreachableHosts />
      <Pools />
    </Page>
  );
}

export function Pools({ system }: { system?: string }) {
  const { t } = useMessages();
  const pools = useStorage('pools', system);
  const size = (key: 'used' | 'reserved' | 'free' | 'capacity', field: keyof PoolSpace): Column<Located<Pool>> => ({
    key,
    title: t[key],
    show: (each) => bytes(each.space[field]),
    by: (each) => each.space[field],
    isNumber: true,
    isExtra: true,
  });
  const address = useAddress();
  const nameOf = (pool: Located<Pool>): string => address(pool.system, pool.path);
  const columns: Column<Located<Pool>>[] = [
    { key: 'state', title: t.state, show: (each) => <Status of={each} />, by: byStatus },
    { key: 'name', title: t.name, show: nameOf, by: nameOf },
    {
      key: 'kind',
      title: t.kind,
      show: (each) => t.held[each.kind] ?? each.kind,
      by: (each) => each.kind,
      isExtra: true,
    },
    {
      key: 'full',
      title: t.full,
      show: (each) => <Fullness label={each.name} space={each.space} thresholds={each.thresholds} />,
      by: (each) => each.space.fullRatio,
    },
    {
      key: 'metadata',
      title: t.pools.metadata,
      show: (each) =>
        each.metadataCapacityBytes !== null && (
          <Usage
            label={each.name}
            used={each.metadataUsedBytes ?? 0}
            whole={each.metadataCapacityBytes}
            thresholds={each.metadataThresholds}
          />
        ),
      isExtra: true,
    },
    size('used', 'usedBytes'),
    size('reserved', 'reservedBytes'),
    size('free', 'freeBytes'),
    size('capacity', 'capacityBytes'),
  ];
  const hasMetadata = pools.data?.some((each) => each.metadataSizeBytes !== null);
  const hasReserved = pools.data?.some((each) => each.space.reservedBytes > 0);
  const shown = columns.filter(({ key }) => (key !== 'metadata' || hasMetadata) && (key !== 'reserved' || hasReserved));
  const pageOf = (each: Located<Pool>): string => to('pools', each.system, each.uuid);
  return (
    <Loaded
      of={pools}
      empty={<Empty title={t.pools.none} about={t.pools.noneNext} action={<Suggested task="serve-pool" />} />}
    >
      {(all) => <Table label={t.pages.pools} rows={all} columns={shown} id={pageOf} href={pageOf} />}
    </Loaded>
  );
}

/** A pool of any system. */
export function PoolPage({ system, id }: { system: string; id: string }) {
  const { t } = useMessages();
  const address = useAddress();
  const pools = useStorage('pools', system);
  const pool = find(pools.data, id);
  return (
    <Page
      title={pool ? address(pool.system, pool.path) : id}
      within={{ title: t.pages.pools, href: '/pools' }}
      about={pool && <Status of={pool} />}
      actions={
        pool && (
          <>
            <ExtendPool pool={pool} />
            <ExtendPool pool={pool} isMetadata />
            <ScrubPool pool={pool} />
            <ClearDiskErrors pool={pool} />
          </>
        )
      }
    >
      <Loaded of={pools}>{() => (pool ? <Details pool={pool} /> : <Empty title={t.gone} />)}</Loaded>
    </Page>
  );
}

/** A device-backed pool is extended by adding devices rather than by setting a size. */
export function ExtendPool({ pool, isMetadata = false }: { pool: Located<Pool>; isMetadata?: boolean }) {
  const { t } = useMessages();
  return (
    pool.capabilities.includes(isMetadata ? 'extend-metadata' : 'extend-data') &&
    !pool.capabilities.includes('add-devices') && (
      <Opener
        label={isMetadata ? t.pools.extendMetadata : t.actions.extend}
        dialog={(onClose) => <GrowPool pool={pool} isMetadata={isMetadata} onClose={onClose} />}
      />
    )
  );
}

function Details({ pool }: { pool: Located<Pool> }) {
  const { t } = useMessages();
  const address = useAddress();
  const volumes = useStorage('volumes', pool.system).data?.filter(({ poolUuid }) => poolUuid === pool.uuid) ?? [];
  const trash =
    useStorage('trash', pool.system).data?.filter((item) => item.pool === pool.name || item.pool === pool.path) ?? [];
  const origins = new Set(volumes.map(({ uuid }) => uuid));
  const orphans =
    useStorage('snapshots', pool.system).data?.filter(
      ({ poolUuid, originUuid }) => poolUuid === pool.uuid && !origins.has(originUuid ?? ''),
    ) ?? [];
  const hasMap = useSystem(pool.system)?.served;
  const allocation = useResource<Allocation>(hasMap ? at(pool.system, 'pools', pool.uuid, 'allocation') : null).data;
  return (
    <>
      <AlertsOf system={pool.system} subject={pool.uuid} />
      <div className="two">
        <Section title={t.capacity}>
          <SpaceSummary space={pool.space} thresholds={pool.thresholds} />
          {pool.replicas !== null && <p className="hint">{t.space.replicas(pool.replicas)}</p>}
        </Section>
        {pool.metadataCapacityBytes !== null && (
          <Section title={t.pools.metadata}>
            <Filled
              title={t.pools.metadataAbout}
              whole={pool.metadataCapacityBytes}
              used={pool.metadataUsedBytes ?? 0}
              thresholds={pool.metadataThresholds}
            />
          </Section>
        )}
      </div>
      <Facts>
        <Fact name={t.kind}>{t.held[pool.kind] ?? pool.kind}</Fact>
        {pool.replicas === null && pool.space.capacityBytes !== pool.sizeBytes && (
          <Fact name={t.size}>
            {bytes(pool.sizeBytes)}
            <p className="hint">
              {pool.space.capacityBytes < pool.sizeBytes ? t.pools.limitedByDisk : t.pools.autoExtended}
            </p>
          </Fact>
        )}
        {pool.replicas !== null && (
          <Fact name={t.pools.raw}>{t.cluster.allocatedOf(bytes(pool.usedBytes), bytes(pool.sizeBytes))}</Fact>
        )}
        {pool.thin && (
          <Fact name={t.pools.promised}>
            {bytes(pool.provisionedBytes)}
            <p className="hint">{t.pools.promisedAbout}</p>
          </Fact>
        )}
        <Fact name={t.pools.block}>{bytes(pool.unitBytes)}</Fact>
        {pool.checksums && <Fact name={t.scrub.checksums}>{t.scrub.checksumsBuilt(pool.checksums.builtPercent)}</Fact>}
        <Fact name="UUID">{pool.uuid}</Fact>
      </Facts>
      <Replicas system={pool.system} pool={pool.uuid} />
      <PropertiesSection name={address(pool.system, pool.path)} path={at(pool.system, 'pools', pool.uuid)} />
      <IoHistory system={pool.system} uuid={pool.uuid} pool={pool.uuid} />
      <Busiest system={pool.system} pool={pool.uuid} />
      <ForecastCharts uuid={pool.uuid} />
      {volumes.length > 0 && (
        <Section title={t.pools.takers}>
          <Volumes volumes={volumes} isPart />
        </Section>
      )}
      {orphans.length > 0 && (
        <Section title={t.pools.orphans}>
          <Volumes volumes={orphans} isSnapshots isPart />
        </Section>
      )}
      {trash.length > 0 && (
        <Section title={t.pages.trash} about={t.trash.about}>
          <ul className="lines">
            {trash.map((item) => (
              <TrashLine key={item.uuid} item={item} />
            ))}
          </ul>
        </Section>
      )}
      {allocation && (
        <Section title={t.pools.map}>
          <AllocationMap of={allocation} />
        </Section>
      )}
    </>
  );
}
