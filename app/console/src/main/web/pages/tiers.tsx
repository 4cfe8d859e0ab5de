import type { ClusterNode, TierReport } from '../api/cluster.ts';
import { usePolled } from '../api/polled.ts';
import { bytes, percent } from '../format.ts';
import { Loaded, Section } from '../components/page.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { lineOf } from '../server-text.ts';
import { to } from '../router.tsx';
import { at } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

/** The report visits every extent, and moves take seconds. */
const POLL_MILLIS = 10_000;

const FIGURES = ['validBytes', 'thinUsedBytes', 'thickUsedBytes', 'thickReservedBytes'] as const;

/** Shows the space of each performance tier, the volumes that use it, and throttling. */
export function Tiers({ system }: { system: string }) {
  const { t, language } = useMessages();
  const report = usePolled<TierReport>(at(system, 'cluster', 'tiers'), POLL_MILLIS);
  const ofNodes: Column<ClusterNode>[] = [
    { key: 'name', title: t.name, show: ({ name }) => name },
    ...FIGURES.map((key): Column<ClusterNode> => ({
      key,
      title: t.tiers.figures[key],
      show: ({ performanceTier }) => bytes(performanceTier?.[key]),
      isNumber: true,
    })),
  ];
  const ofVolumes: Column<TierReport['volumes'][number]>[] = [
    { key: 'name', title: t.name, show: ({ name, pinned }) => (pinned ? t.tiers.pinned(name) : name) },
    { key: 'bytes', title: t.tiers.inTier, show: ({ performanceBytes }) => bytes(performanceBytes), isNumber: true },
    {
      key: 'share',
      title: t.tiers.share,
      show: ({ performanceBytes, totalBytes }) => percent(performanceBytes, totalBytes),
      isNumber: true,
    },
  ];
  return (
    <Section title={t.tiers.title} about={t.tiers.about}>
      <Loaded of={report}>
        {({ datanodes, volumes, throttling }) => (
          <>
            {throttling.map((problem) => (
              <p key={problem.title} className="hint">
                {lineOf(problem, language)}
              </p>
            ))}
            <Table
              label={t.cluster.datanodes}
              rows={datanodes.filter(({ performanceTier }) => performanceTier)}
              columns={ofNodes}
              id={({ name }) => name}
            />
            {volumes.length > 0 && (
              <Table
                label={t.io.volumes}
                rows={volumes}
                columns={ofVolumes}
                id={({ uuid }) => uuid}
                href={({ uuid }) => to('volumes', system, uuid)}
              />
            )}
          </>
        )}
      </Loaded>
    </Section>
  );
}
