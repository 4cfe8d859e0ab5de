import type { Volume } from '../api/model.ts';
import { bytes } from '../format.ts';
import { ExclusiveSpaceStatus } from '../components/exclusive-space.tsx';
import { Opener } from '../components/dialog.tsx';
import { Empty, Loaded, Page } from '../components/page.tsx';
import { Status, Time, Usage, byStatus } from '../components/widgets.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { Timeline } from '../components/timeline.tsx';
import type { Located } from '../storage.ts';
import { pageOf, pathOf, useAddress, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { CreateVolume, TakeSnapshot, canSnapshot } from './changes.tsx';
import { UnreachableHosts } from './hosts.tsx';

/** The volumes of all systems in one list. */
export function VolumesPage() {
  const { t } = useMessages();
  const volumes = useStorage('volumes');
  return (
    <Page title={t.pages.volumes} about={t.volumes.about} actions={<NewVolume />}>
      <UnreachableHosts />
      <Loaded of={volumes} empty={<Empty title={t.volumes.none} about={t.volumes.noneNext} />}>
        {(all) => <Volumes volumes={all} />}
      </Loaded>
    </Page>
  );
}

export function NewVolume() {
  const { t } = useMessages();
  return <Opener label={t.volumes.create} style="primary" dialog={(onClose) => <CreateVolume onClose={onClose} />} />;
}

/** Shows the snapshots of all systems as a timeline and a list. */
export function SnapshotsPage() {
  const { t } = useMessages();
  const snapshots = useStorage('snapshots');
  return (
    <Page title={t.pages.snapshots} about={t.snapshots.about} actions={<NewSnapshot />}>
      <UnreachableHosts />
      <Loaded of={snapshots} empty={<Empty title={t.snapshots.none} about={t.snapshots.noneNext} />}>
        {(all) => (
          <>
            <Timeline snapshots={all} />
            <Volumes volumes={all} isSnapshots />
          </>
        )}
      </Loaded>
    </Page>
  );
}

export function NewSnapshot() {
  const { t } = useMessages();
  const choices = useStorage('volumes').data?.filter(canSnapshot) ?? [];
  return (
    choices.length > 0 && (
      <Opener
        label={t.snapshots.take}
        style="primary"
        dialog={(onClose) => <TakeSnapshot choices={choices} onClose={onClose} />}
      />
    )
  );
}

interface VolumesProps {
  volumes: Located<Volume>[];
  isSnapshots?: boolean;
  /** Set on a pool page, which initially shows only the largest volumes. */
  isPart?: boolean;
}

export function Volumes({ volumes, isSnapshots = false, isPart = false }: VolumesProps) {
  const { t } = useMessages();
  const address = useAddress();
  const counts = new Map<string, number>();
  for (const { name } of volumes) {
    counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  // Narrow screens hide the origin column, which distinguishes snapshots with the same name.
  const nameOf = ({ name, path }: Volume): string =>
    counts.get(name) === 1 ? name : path.slice(path.lastIndexOf('/') + 1);
  const size = (key: string, title: string, field: keyof Volume['space']): Column<Located<Volume>> => ({
    key,
    title,
    show: (each) => bytes(each.space[field]),
    by: (each) => each.space[field] ?? -1,
    isNumber: true,
    isExtra: true,
  });
  const whereOf = (each: Located<Volume>): string => address(each.system, each.pool);
  const columns: (Column<Located<Volume>> | false)[] = [
    { key: 'state', title: t.state, show: (each) => <Status of={each} />, by: byStatus },
    {
      key: 'name',
      title: t.name,
      show: (each) =>
        kindOf(each) === each.kind ? nameOf(each) : nameOf(each) + t.marks.aside(t.held[kindOf(each)] ?? kindOf(each)),
      by: (each) => each.name,
    },
    isSnapshots && {
      key: 'origin',
      title: t.origin,
      show: (each) => each.origin ?? '–',
      by: (each) => each.origin ?? '',
      isExtra: true,
    },
    !isPart && { key: 'pool', title: t.pool, show: whereOf, by: whereOf, isExtra: true },
    isSnapshots && {
      key: 'created',
      title: t.created,
      show: (each) => <Time at={each.createdAt} />,
      by: (each) => each.createdAt ?? '',
      isExtra: true,
    },
    volumes.some((each) => each.policy) && {
      key: 'policy',
      title: t.keeping.policy,
      show: (each) => each.policy,
      by: (each) => each.policy ?? '',
      isExtra: true,
    },
    !isSnapshots && {
      key: 'backup',
      title: t.volumes.lastBackup,
      show: (each) => <Time at={each.backedUpAt} none={t.volumes.noBackup} />,
      by: (each) => each.backedUpAt ?? '',
      isExtra: true,
    },
    volumes.some((each) => each.mountPoint) && {
      key: 'mount',
      title: t.mounts.mountedOn,
      show: ({ mountPoint, mountState }) =>
        mountPoint &&
        (mountState === 'read-write' ? mountPoint : mountPoint + t.marks.aside(t.mounts.states[mountState])),
      by: (each) => each.mountPoint ?? '',
      isExtra: true,
    },
    volumes.some((each) => fillOf(each) !== null) && {
      key: 'fill',
      title: t.full,
      show: (each) => {
        const fill = fillOf(each);
        return fill && <Usage label={each.name} {...fill} thresholds={each.thresholds} />;
      },
      isExtra: true,
    },
    {
      key: 'size',
      title: t.size,
      show: (each) => bytes(each.sizeBytes),
      by: (each) => each.sizeBytes,
      isNumber: true,
      isExtra: true,
    },
    size('used', t.used, 'usedBytes'),
    volumes.some((each) => each.space.reservedBytes > 0) && size('reserved', t.reserved, 'reservedBytes'),
    !isSnapshots && size('snapshotSpace', t.volumes.snapshotSpace, 'snapshotsBytes'),
    { ...size('exclusive', t.exclusive, 'exclusiveBytes'), isExtra: false },
  ];
  return (
    <>
      <Table
        label={isSnapshots ? t.pages.snapshots : t.pages.volumes}
        rows={volumes}
        columns={columns.filter((column) => column !== false)}
        id={pathOf}
        text={textOf}
        href={pageOf}
        sortedBy={isSnapshots ? 'created' : isPart ? 'used' : 'name'}
        isDescending={isSnapshots || isPart}
        isPart={isPart}
      />
      <ExclusiveSpaceStatus volumes={volumes}>{t.space.exclusiveAbout}</ExclusiveSpaceStatus>
    </>
  );
}

/** Returns the usage of a volume's snapshot store or mounted file system. */
export function fillOf(volume: Volume): { used: number; whole: number } | null {
  const [used, whole] =
    volume.storeSizeBytes === null
      ? [volume.fileSystemUsedBytes, volume.fileSystemSizeBytes]
      : [volume.space.usedBytes, volume.storeSizeBytes];
  return used === null || whole === null ? null : { used, whole };
}

function textOf({ system, path, origin, policy, tags }: Located<Volume>): string {
  return [`${system}:${path}`, origin, policy, ...tags].join(' ');
}

/** The kind to display: a volume that cannot be relied on must not look like any other. */
export function kindOf(volume: Volume): string {
  const marks = {
    incomplete: volume.isIncompleteCopy,
    damaged: volume.isDamaged,
    diverged: volume.isDivergedCopy,
    'crash-consistent': volume.isCrashConsistent,
  };
  return Object.entries(marks).find(([, applies]) => applies)?.[0] ?? volume.kind;
}
