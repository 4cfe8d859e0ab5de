import type { Schemas, Task } from '../api/model.ts';
import { bytes } from '../format.ts';
import type { Messages } from '../messages/index.ts';
import { useMessages } from '../messages/index.ts';

type Report = Schemas['ScrubReport'];

const MAX_VOLUMES = 10;
const MAX_RANGES = 3;

/** The report of a task that has scrubbed a pool. */
export function scrubOf({ verb, result }: Task): Report | null {
  return verb === 'pool.scrub' ? (result as Report | null) : null;
}

function describe(ranges: Schemas['VolumeRange'][], t: Messages): string {
  const shown = ranges.slice(0, MAX_RANGES).map(({ offset, lengthBytes }) => `${offset}–${offset + lengthBytes - 1}`);
  return (ranges.length > MAX_RANGES ? [...shown, '…'] : shown).join(t.marks.list);
}

export function ScrubResult({ report }: { report: Report }) {
  const { t } = useMessages();
  const affected = report.affected.toSorted((a, b) => b.damaged.length - a.damaged.length);
  const clean = report.uncoveredBytes === 0 ? t.scrub.clean : t.scrub.cleanInPart;
  const lines = [
    t.scrub.coverage(bytes(report.coveredBytes), bytes(report.uncoveredBytes)),
    affected.length === 0 ? clean : t.scrub.affected(String(affected.length)),
    ...affected
      .slice(0, MAX_VOLUMES)
      .map(({ name, damaged, repaired }) =>
        damaged.length > 0
          ? t.scrub.damaged(name, describe(damaged, t))
          : t.scrub.repaired(name, describe(repaired, t)),
      ),
    ...report.modified.map((name) => t.scrub.modified(name)),
    ...report.damagedBackups.map((name) => t.scrub.damagedBackup(name)),
  ];
  return (
    <>
      {lines.map((line) => (
        <p key={line}>{line}</p>
      ))}
      {report.errors.map((error) => (
        <p key={error} className="error" lang="en">
          {error}
        </p>
      ))}
    </>
  );
}
