import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Export, System, Volume } from '../api/model.ts';
import { bytes, moment } from '../format.ts';
import type { LineageNode } from '../lineage.ts';
import { lineage, relatives } from '../lineage.ts';
import { ExclusiveSpaceStatus, wouldFree } from '../components/exclusive-space.tsx';
import { Opener } from '../components/dialog.tsx';
import { ForecastCharts } from '../components/forecast.tsx';
import { IoHistory } from '../components/io-history.tsx';
import { LiveIo } from '../components/live-io.tsx';
import { Empty, Loaded, Page, Section } from '../components/page.tsx';
import { Bar, Command, Fact, Facts, Filled, Status, Tags, Time } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import type { Located } from '../storage.ts';
import { at, driveOf, find, pageOf, pathOf, useAddress, useStorage, useSystem, withExport } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { AlertsOf } from './alerts.tsx';
import { VolumeBackups } from './backups.tsx';
import {
  Clone,
  Delete,
  GrowVolume,
  Rename,
  RollBack,
  SetTags,
  Simple,
  TakeSnapshot,
  canGrow,
  canSnapshot,
} from './changes.tsx';
import { SpaceExplanation, canExplain } from './explanation.tsx';
import { FileSystemSection } from './file-system.tsx';
import { Grants } from './grants.tsx';
import { RetentionSection } from './retention.tsx';
import { MoveButton, Moving } from './migration.tsx';
import { CreatePolicy } from './policies.tsx';
import { PropertiesSection } from './properties.tsx';
import { Recovery } from './recovery.tsx';
import { FailBackButton } from './replicas.tsx';
import { Shares } from './shares.tsx';
import { fillOf, kindOf } from './volumes.tsx';
import { Suggested } from '../components/suggested.tsx';

interface Of {
  volume: Located<Volume>;
}

/** Shows a volume or snapshot: its state, space usage, address and available actions. */
export function VolumePage({ system, id, what }: { system: string; id: string; what: 'volumes' | 'snapshots' }) {
  const { t } = useMessages();
  const lists = { volumes: useStorage('volumes', system), snapshots: useStorage('snapshots', system) };
  const all = [...(lists.volumes.data ?? []), ...(lists.snapshots.data ?? [])];
  // Track the volume by UUID once found, so that the page survives a rename.
  const [uuid, setUuid] = useState<string | null>(null);
  const volume = find(lists[what].data, uuid ?? id);
  if (volume && uuid === null) {
    setUuid(volume.uuid);
  }
  return (
    <Page
      title={volume?.name ?? id}
      within={{ title: t.pages[what], href: to(what) }}
      about={volume && <Status of={volume} />}
      actions={volume && <Actions volume={volume} all={all} />}
    >
      <Loaded of={lists[what]}>
        {() => (volume ? <Details volume={volume} all={all} /> : <Empty title={t.gone} />)}
      </Loaded>
    </Page>
  );
}

function Actions({ volume, all }: Of & { all: Located<Volume>[] }) {
  const { t } = useMessages();
  const { isSnapshot, isUnlocked, capabilities } = volume;
  const target = isSnapshot ? all.find((each) => each.uuid === volume.originUuid && !each.isSnapshot) : volume;
  const snapshots = (isSnapshot ? [volume] : relatives(all, volume)).filter((each) =>
    each.capabilities.includes('roll-back'),
  );
  // The key closes an open Lock when another user locks: it would turn into Unlock.
  const simple = (verb: string, action: string) => (
    <Opener
      key={verb}
      label={action}
      dialog={(onClose) => <Simple volume={volume} verb={verb} action={action} onClose={onClose} />}
    />
  );
  return (
    <>
      {!isSnapshot && canSnapshot(volume) && (
        <>
          <Opener
            label={t.snapshots.take}
            style="primary"
            dialog={(onClose) => <TakeSnapshot choices={[volume]} onClose={onClose} />}
          />
          <Opener
            label={t.policies.schedule}
            dialog={(onClose) => <CreatePolicy volume={volume} onClose={onClose} />}
          />
        </>
      )}
      {target && snapshots.length > 0 && (
        <Opener
          label={t.changes.rollBack}
          dialog={(onClose) => <RollBack volume={target} snapshots={snapshots} onClose={onClose} />}
        />
      )}
      {capabilities.includes('clone') && (
        <Opener label={t.changes.clone} dialog={(onClose) => <Clone volume={volume} onClose={onClose} />} />
      )}
      {canGrow(volume) && (
        <Opener label={t.actions.grow} dialog={(onClose) => <GrowVolume volume={volume} onClose={onClose} />} />
      )}
      {capabilities.includes('trim') && simple('trim', t.actions.trim)}
      {[...new Set(volume.attachedBy)].map((client) => {
        const action = t.volumes.forceDetach + t.marks.aside(client);
        return (
          <Opener
            key={client}
            label={action}
            dialog={(onClose) => (
              <Simple volume={volume} verb="detach" query={{ client }} action={action} onClose={onClose} />
            )}
          />
        );
      })}
      {[...new Set(volume.blocked)].map((client) => {
        const action = t.volumes.unblock + t.marks.aside(client);
        return (
          <Opener
            key={client}
            label={action}
            dialog={(onClose) => (
              <Simple volume={volume} verb="unblock" query={{ client }} action={action} onClose={onClose} />
            )}
          />
        );
      })}
      {!isSnapshot &&
        isUnlocked !== null &&
        (isUnlocked ? simple('lock', t.changes.lock) : simple('unlock', t.changes.unlock))}
      {!isSnapshot && <MoveButton volume={volume} />}
      {!isSnapshot && <FailBackButton volume={volume} />}
      <Opener label={t.changes.rename} dialog={(onClose) => <Rename volume={volume} onClose={onClose} />} />
      <Opener label={t.tags} dialog={(onClose) => <SetTags volume={volume} onClose={onClose} />} />
      {capabilities.includes('trash') && (
        <Opener label={t.delete} style="dangerous" dialog={(onClose) => <Delete volume={volume} onClose={onClose} />} />
      )}
    </>
  );
}

function Details({ volume, all }: Of & { all: Located<Volume>[] }) {
  const { t } = useMessages();
  const system = useSystem(volume.system);
  const family = lineage(all, volume.uuid);
  const snapshots = volume.isSnapshot
    ? [volume]
    : relatives(all, volume).filter(({ originUuid }) => originUuid === volume.uuid);
  return (
    <>
      <AlertsOf system={volume.system} subject={volume.uuid} />
      {!volume.isSnapshot && <Moving volume={volume} />}
      <FileSystemSection volume={volume} />
      {!volume.isSnapshot && <Shares volume={volume} />}
      <Space volume={volume} others={all.length} />
      {canExplain(volume) && <SpaceExplanation volume={volume} />}
      {family && family.children.length > 0 && (
        <Section title={t.volumes.lineage} about={t.volumes.lineageAbout}>
          <ul className="family">
            <Member descent={family} current={volume.uuid} />
          </ul>
        </Section>
      )}
      {!volume.isSnapshot && <VolumeBackups volume={volume} />}
      {system && <Recovery system={system} snapshots={snapshots} />}
      {volume.isSnapshot && <RetentionSection snapshot={volume} />}
      {system && <Access volume={volume} system={system} />}
      {!volume.isSnapshot && <IoHistory system={volume.system} uuid={volume.uuid} pool={volume.poolUuid} />}
      {!volume.isSnapshot && <Grants volume={volume} />}
      <ForecastCharts uuid={volume.uuid} />
      {!volume.isSnapshot && <PropertiesSection name={volume.name} path={pathOf(volume)} />}
      <About volume={volume} />
    </>
  );
}

function Space({ volume, others }: Of & { others: number }) {
  const { t } = useMessages();
  const { usedBytes, reservedBytes, exclusiveBytes, sharedBytes, snapshotsBytes } = volume.space;
  const fill = volume.storeSizeBytes === null ? null : fillOf(volume);
  return (
    <Section title={t.volumes.space}>
      {fill && <Filled title={t.targets['snapshot-store'] ?? ''} {...fill} thresholds={volume.thresholds} />}
      <p className="figure">
        {bytes(usedBytes)}{' '}
        <span>
          {reservedBytes > 0
            ? t.space.usedAndReserved(bytes(reservedBytes), bytes(volume.sizeBytes))
            : t.space.usedOf(bytes(volume.sizeBytes))}
        </span>
      </p>
      {exclusiveBytes !== null && sharedBytes !== null && sharedBytes > 0 && (
        <Bar
          label={t.volumes.space}
          whole={exclusiveBytes + sharedBytes}
          shares={[
            { kind: 'exclusive', label: t.exclusive, value: exclusiveBytes },
            { kind: 'shared', label: t.shared, value: sharedBytes },
          ]}
        />
      )}
      {!volume.isSnapshot && volume.countedAt !== null && snapshotsBytes !== 0 && (
        <p>
          {snapshotsBytes === null
            ? t.volumes.snapshotSpaceUnknown
            : t.volumes.snapshotsWouldFree(bytes(snapshotsBytes))}
        </p>
      )}
      {/* A write or a new snapshot changes the exclusive space. */}
      <ExclusiveSpaceStatus key={`${usedBytes} ${others}`} volumes={[volume]}>
        {wouldFree(volume, t)}
      </ExclusiveSpaceStatus>
    </Section>
  );
}

function Member({
  descent: { volume, children },
  current,
}: {
  descent: LineageNode<Located<Volume>>;
  current: string;
}) {
  const { t, language } = useMessages();
  const role = volume.isSnapshot ? 'snapshot' : volume.origin === null ? 'volume' : 'clone';
  return (
    <li>
      <Link
        href={pageOf(volume)}
        className={`member ${role}`}
        aria-current={volume.uuid === current ? 'true' : undefined}
      >
        <strong>{volume.name}</strong>
        <span>{t.kinds[role]}</span>
        <span>{t.space.used(bytes(volume.space.usedBytes))}</span>
        {volume.createdAt && <time dateTime={volume.createdAt}>{moment(volume.createdAt, language)}</time>}
      </Link>
      {children.length > 0 && (
        <ul>
          {children.map((child) => (
            <Member key={child.volume.uuid} descent={child} current={current} />
          ))}
        </ul>
      )}
    </li>
  );
}

function Access({ volume, system }: Of & { system: System }) {
  const { t } = useMessages();
  const of = { system: system.name, name: volume.uuid };
  const served = useResource<Export[]>(system.served ? at(system.name, 'exports') : null).data?.find(
    ({ name }) => name === volume.storedName,
  );
  const needsKey = volume.isEncrypted && volume.isUnlocked === null;
  const endpoint = served?.tcpUri?.startsWith('nbd:') ? served.tcpUri : volume.address;
  return (
    <Section title={t.volumes.access}>
      <Facts>
        <Fact name={t.volumes.forMachine}>
          {endpoint ? <Command text={withExport(endpoint, volume.uuid)} /> : <Suggested task="export" {...of} />}
        </Fact>
        {endpoint && (
          <Fact name="QEMU">
            {needsKey ? <Suggested task="export" {...of} /> : <Command text={driveOf(endpoint, volume)} />}
          </Fact>
        )}
        <Suggested label={t.volumes.mount} task="mount" {...of} />
        {volume.isEncrypted && !volume.isSnapshot && (
          <Suggested label={t.volumes.changeKey} task="change-key" {...of} />
        )}
        {served && <Fact name={t.volumes.clients}>{served.clients.join(t.marks.list) || t.none}</Fact>}
      </Facts>
      {served && <LiveIo path={at(system.name, 'exports', served.name)} onWritten={reload} />}
    </Section>
  );
}

const reload = (): Promise<void> => refresh('/systems/');

function About({ volume }: Of) {
  const { t } = useMessages();
  const address = useAddress();
  const encryption = volume.isUnlocked !== null && (volume.isUnlocked ? t.volumes.encrypted : t.volumes.locked);
  return (
    <Section title={t.volumes.facts}>
      <Facts>
        <Fact name={t.pool}>
          <Link href={to('pools', volume.system, volume.poolUuid)}>{address(volume.system, volume.pool)}</Link>
        </Fact>
        <Fact name={t.size}>{bytes(volume.sizeBytes)}</Fact>
        <Fact name={t.kind}>{t.held[kindOf(volume)] ?? volume.kind}</Fact>
        {volume.fileSystem && (
          <Fact name={t.volumes.fileSystem}>
            {[volume.isUnlocked !== false && volume.fileSystem, volume.mountPoint, encryption]
              .filter(Boolean)
              .join(' · ')}
          </Fact>
        )}
        {volume.attachedBy.length > 0 && (
          <Fact name={t.volumes.attachedBy}>{volume.attachedBy.join(t.marks.list)}</Fact>
        )}
        {volume.blocked.length > 0 && <Fact name={t.volumes.blocked}>{volume.blocked.join(t.marks.list)}</Fact>}
        {volume.isEncrypted && <Fact name={t.volumes.encryption}>LUKS</Fact>}
        <Fact name={t.created}>
          <Time at={volume.createdAt} />
        </Fact>
        {!volume.isSnapshot && (
          <Fact name={t.volumes.lastBackup}>
            <Time at={volume.backedUpAt} none={t.volumes.noBackup} />
          </Fact>
        )}
        <Fact name={t.tags}>
          <Tags of={volume.tags} none={t.none} />
        </Fact>
        <Fact name="UUID">{volume.uuid}</Fact>
      </Facts>
    </Section>
  );
}
