import type { IoRow } from './api/model.ts';

/** The periods that the charts show, with the number of points and the seconds between two of them. */
export const PERIODS = {
  hour: { seconds: 3_600, points: 120, step: 60 },
  day: { seconds: 86_400, points: 300, step: 300 },
  week: { seconds: 604_800, points: 350, step: 1_800 },
} as const;

export type Period = keyof typeof PERIODS;

/** A request that has waited less is merely in progress. */
const STALL_SECONDS = 1;

/** Interrupts a line where samples are missing, so that it claims nothing about a time without requests or without a server. */
export function withGaps(points: [number, number][], step: number): [number, number | null][] {
  return points.flatMap((point, place): [number, number | null][] => {
    const before = points[place - 1]?.[0];
    return before !== undefined && point[0] - before > 1.5 * step ? [[before + step, null], point] : [point];
  });
}

export interface Load {
  /** Null if only bytes are counted. */
  iops: number | null;
  bytesPerSecond: number;
  /** The mean of all requests; null if there was none, or if it is not measured. */
  latency: number | null;
  /** How long a request has been hanging. */
  stall: number | null;
}

export function loadOf({ read, write, flush, oldestPendingSeconds }: IoRow): Load {
  const all = [read, write, flush].filter((each) => each !== null);
  const sum = (figure: (each: (typeof all)[number]) => number): number =>
    all.reduce((total, each) => total + figure(each), 0);
  const iops = sum((each) => each.perSecond ?? 0);
  return {
    iops: all.some((each) => each.perSecond !== null) ? iops : null,
    bytesPerSecond: sum((each) => each.bytesPerSecond),
    latency: all.some((each) => each.meanSeconds !== null)
      ? sum((each) => (each.perSecond ?? 0) * (each.meanSeconds ?? 0)) / iops
      : null,
    stall: (oldestPendingSeconds ?? 0) >= STALL_SECONDS ? oldestPendingSeconds : null,
  };
}

/** Returns the active rows of one kind in a pool: those that hang, and then by throughput. */
export function busiest(rows: IoRow[], pool: string, kind: IoRow['kind']): (IoRow & Load)[] {
  return rows
    .filter((row) => row.poolUuid === pool && row.kind === kind)
    .map((row) => Object.assign(loadOf(row), row))
    .filter(({ iops, bytesPerSecond, stall }) => (iops ?? 0) > 0 || bytesPerSecond > 0 || stall !== null)
    .toSorted((a, b) => (b.stall ?? 0) - (a.stall ?? 0) || b.bytesPerSecond - a.bytesPerSecond);
}
