import { useMemo } from 'react';
import type { Resource } from './api/live.ts';
import { refresh, useResource, useResources } from './api/live.ts';
import type { Pool, System, Thresholds, TrashItem, Volume } from './api/model.ts';
import { to } from './router.tsx';

/** The pools, volumes, snapshots and trash of all systems, with their API and console paths. */

/** An object with the name of its system. */
export type Located<T> = T & { system: string };

interface Collections {
  pools: Pool;
  volumes: Volume;
  snapshots: Volume;
  trash: TrashItem;
}

/** Builds a path relative to /api/v1. */
export function at(system: string, ...parts: string[]): string {
  return `/systems${to(system, ...parts)}`;
}

export function pathOf(volume: Located<Volume>): string {
  return at(volume.system, volume.isSnapshot ? 'snapshots' : 'volumes', volume.uuid);
}

export function pageOf(volume: Located<Volume>): string {
  return to(volume.isSnapshot ? 'snapshots' : 'volumes', volume.system, volume.uuid);
}

/**
 * Loads a collection from one system, or from all that have ever responded. A failing system does not hide the
 * others.
 */
export function useStorage<K extends keyof Collections>(what: K, only?: string): Resource<Located<Collections[K]>[]> {
  const systems = useResource<System[]>('/systems');
  const names = useMemo(
    () => systems.data?.filter(({ name, lastSeenAt }) => lastSeenAt !== null && (only ?? name) === name).map(({ name }) => name),
    [systems.data, only],
  );
  const lists = useResources<Collections[K][]>(names?.map((name) => at(name, what)) ?? []);
  const data = useMemo(
    () =>
      lists.length > 0 && lists.every((list) => !list.data)
        ? undefined
        : names?.flatMap((system, place) => lists[place]?.data?.map((each) => ({ ...each, system })) ?? []),
    [names, lists],
  );
  const problem = systems.problem ?? lists.find((list) => list.problem)?.problem;
  return { data, problem, reload: () => refresh('/systems') };
}

export function useSystem(name: string): System | undefined {
  return useResource<System[]>('/systems').data?.find((system) => system.name === name);
}

/** Finds an object by UUID, or by name for a hand-typed URL. */
export function find<T extends { uuid: string; name: string }>(all: T[] | undefined, id: string): T | undefined {
  return all?.find(({ uuid }) => uuid === id) ?? all?.find(({ name }) => name === id);
}

/** Returns a shell-quoted CLI address. A directory resolves from anywhere; a name needs its configuration. */
export function addressOf(system: Pick<System, 'name' | 'location'>, volume: Pick<Volume, 'path' | 'name' | 'origin' | 'isSnapshot'>): string {
  const pool = volume.path.slice(0, volume.path.lastIndexOf('/') + 1);
  const name = volume.isSnapshot && volume.origin !== null ? `${volume.origin}@${volume.name}` : volume.name;
  return quoted(`${isDirectory(system) ? system.location : system.name}:${pool}${name}`);
}

/** A command line with such an address, which runs in any shell on the server. */
export function commandOn(system: Pick<System, 'location' | 'commandOptions'>, line: string): string {
  return isDirectory(system) ? line : [line, ...system.commandOptions.map(quoted)].join(' ');
}

/** QEMU's option for a volume, as `lumeo volume export` prints it. A guest waits for an NBD server to return. */
export function driveOf(endpoint: string, { isReadOnly }: Pick<Volume, 'isReadOnly'>): string {
  const address = endpoint.replace(/^nbd[^:]*:\/\/[^/]*\//, '$&reconnect/');
  const file = `file=${address.replaceAll(',', ',,')}${endpoint.startsWith('nbd') ? ',file.reconnect-delay=600' : ''}`;
  return `-drive ${quoted(`${file},format=raw,if=virtio,${isReadOnly ? 'readonly=on' : 'discard=unmap'}`)}`;
}

export function isDirectory({ location }: Pick<System, 'location'>): boolean {
  return location.startsWith('/');
}

/** Quotes a string as one shell argument. */
export function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

/** Returns the highest threshold that a ratio from 0 to 1 has reached. */
export function levelOf(share: number, thresholds: Thresholds | null | undefined): 'critical' | 'warning' | null {
  return (['critical', 'warning'] as const).find((level) => share >= (thresholds?.[level] ?? Infinity)) ?? null;
}
