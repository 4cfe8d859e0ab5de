import type { Volume } from './api/model.ts';
import { grouped } from './grouped.ts';

/** A volume or snapshot with what was made from it, oldest first. */
export interface Descent {
  volume: Volume;
  children: Descent[];
}

/** The family of one volume: from the oldest ancestor that is still there, down. */
export function lineage(all: Volume[], name: string): Descent | null {
  const byName = new Map(all.map((volume) => [volume.name, volume]));
  const start = byName.get(name);
  if (!start) {
    return null;
  }
  let root = start;
  const seen = new Set([root.name]);
  for (let up = parent(byName, root); up && !seen.has(up.name); up = parent(byName, up)) {
    seen.add(up.name);
    root = up;
  }
  const made = grouped(all, (volume) => volume.origin);
  const descend = (volume: Volume, above: Set<string>): Descent => {
    const path = new Set(above).add(volume.name);
    const children = (made.get(volume.name) ?? [])
      .filter((child) => !path.has(child.name))
      .toSorted((a, b) => (a.createdAt ?? '').localeCompare(b.createdAt ?? ''));
    return { volume, children: children.map((child) => descend(child, path)) };
  };
  return descend(root, new Set());
}

function parent(byName: Map<string, Volume>, volume: Volume): Volume | undefined {
  return volume.origin === null ? undefined : byName.get(volume.origin);
}

/** The snapshots that a volume can become: its own first, then those of its family; the newest first. */
export function relatives(all: Volume[], volume: Volume): Volume[] {
  const family = lineage(all, volume.name);
  const found: Volume[] = [];
  const walk = (each: Descent): void => {
    if (each.volume.kind === 'snapshot' && each.volume.name !== volume.name) {
      found.push(each.volume);
    }
    each.children.forEach(walk);
  };
  if (family) {
    walk(family);
  }
  const isOthers = (snapshot: Volume): number => (snapshot.origin === volume.name ? 0 : 1);
  return found.toSorted(
    (a, b) => isOthers(a) - isOthers(b) || (b.createdAt ?? '').localeCompare(a.createdAt ?? ''),
  );
}

/** db-2026-12-18-1405: a name for what is taken now. */
export function nameNow(origin: string, now: Date): string {
  const two = (value: number): string => String(value).padStart(2, '0');
  const date = [now.getFullYear(), two(now.getMonth() + 1), two(now.getDate())].join('-');
  return `${origin}-${date}-${two(now.getHours())}${two(now.getMinutes())}`;
}

/** Proxmox VE takes a volume named like a guest's disk for one, and may delete it with the guest. */
export function safeOnHost(name: string): string {
  return /^(snap_)?(vm|base)-\d+-/.test(name) ? `lumeo-${name}` : name;
}
