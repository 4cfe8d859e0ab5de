import type { ClusterNode, DiskLoss } from './api/cluster.ts';
import type { Alert, ProblemView } from './api/model.ts';
import { bytes } from './format.ts';
import { grouped } from './grouped.ts';

/** Values derived from the cluster status. */

/** Groups the datanodes by zone, sorted by zone name. */
export function zonesOf<T extends Pick<ClusterNode, 'role' | 'zone'>>(nodes: T[]): [string, T[]][] {
  const datanodes = nodes.filter(({ role }) => role === 'datanode');
  return [...grouped(datanodes, ({ zone }) => zone ?? '')].toSorted(([a], [b]) =>
    a.localeCompare(b, 'en', { numeric: true }),
  );
}

/** The alerts about a node or one of its disks, which are named `node/disk`. */
export function aboutNode<T extends Pick<Alert, 'subject' | 'object'>>(alerts: T[], node: string): T[] {
  return alerts.filter(({ subject, object }) => !subject && `${object}/`.startsWith(`${node}/`));
}

/** The masters' problems that have no alert yet. An alert about the pool covers all problems of its kind. */
export function withoutAlert<T extends Pick<ProblemView, 'code' | 'subject'>>(
  problems: T[],
  alertCodes: Record<string, string>,
  alerts: { object: string; problem: { code: string } }[],
): T[] {
  return problems.filter(
    ({ code, subject }) =>
      !alerts.some(({ object, problem }) => problem.code === alertCodes[code] && [subject, 'pool'].includes(object)),
  );
}

/** Returns the effect of a disk failure on a volume. */
export function outcomeOf({
  extents,
  onlyReplicas,
  repairable,
}: Omit<DiskLoss, 'node' | 'disk'>): 'lost' | 'untouched' | 'repaired' | 'degraded' {
  if (onlyReplicas > 0) {
    return 'lost';
  }
  return extents === 0 ? 'untouched' : repairable ? 'repaired' : 'degraded';
}

/** A change of size, with its sign. */
export function difference(size: number): string {
  return size > 0 ? `+${bytes(size)}` : bytes(size);
}
