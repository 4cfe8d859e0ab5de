import type { Volume } from './api/model.ts';
import { grouped } from './grouped.ts';

type Member = Pick<Volume, 'uuid' | 'originUuid' | 'createdAt' | 'isSnapshot'>;

/** A volume or snapshot with its descendants, oldest first. */
export interface LineageNode<T> {
  volume: T;
  children: LineageNode<T>[];
}

/** Returns a volume's lineage tree, rooted at its oldest existing ancestor. */
export function lineage<T extends Member>(all: T[], uuid: string): LineageNode<T> | null {
  const byUuid = new Map<string | null, T>(all.map((volume) => [volume.uuid, volume]));
  const ancestors = new Set<T>();
  for (let up = byUuid.get(uuid); up && !ancestors.has(up); up = byUuid.get(up.originUuid)) {
    ancestors.add(up);
  }
  const root = [...ancestors].at(-1);
  const made = grouped(all, (volume) => volume.originUuid);
  const descend = (volume: T): LineageNode<T> => {
    const children = (made.get(volume.uuid) ?? [])
      .filter((child) => child !== root) // guards against origin cycles
      .toSorted((a, b) => (a.createdAt ?? '').localeCompare(b.createdAt ?? ''));
    return { volume, children: children.map(descend) };
  };
  return root ? descend(root) : null;
}

/** Returns a volume's rollback targets: its own snapshots, then those of its lineage, each newest first. */
export function relatives<T extends Member>(all: T[], volume: T): T[] {
  const members = (each: LineageNode<T>): T[] => [each.volume, ...each.children.flatMap(members)];
  const family = lineage(all, volume.uuid);
  const isOthers = (snapshot: T): number => (snapshot.originUuid === volume.uuid ? 0 : 1);
  return (family ? members(family) : [])
    .filter((each) => each.isSnapshot && each.uuid !== volume.uuid)
    .toSorted((a, b) => isOthers(a) - isOthers(b) || (b.createdAt ?? '').localeCompare(a.createdAt ?? ''));
}

/** Returns a timestamped snapshot name, such as db-2026-12-18-1405. */
export function nameNow(origin: string, now: Date): string {
  const two = (value: number): string => String(value).padStart(2, '0');
  const date = [now.getFullYear(), two(now.getMonth() + 1), two(now.getDate())].join('-');
  return `${origin}-${date}-${two(now.getHours())}${two(now.getMinutes())}`;
}

/** Proxmox VE treats a volume named like a guest disk as one, and may delete it with the guest. */
export function safeOnHost(name: string): string {
  return /^(snap_)?(vm|base)-\d+-/.test(name) ? `lumeo-${name}` : name;
}
