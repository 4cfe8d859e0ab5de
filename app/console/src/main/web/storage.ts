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
    () =>
      systems.data
        ?.filter(({ name, lastSeenAt }) => lastSeenAt !== null && (only ?? name) === name)
        .map(({ name }) => name),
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

/**
 * Returns a function that names a pool or volume as commands do. A server's only pool needs no system in its
 * addresses.
 */
export function useAddress(): (system: string, path: string) => string {
  const systems = useResource<System[]>('/systems').data;
  return (system, path) => addressOf(systems ?? [], system, path);
}

/** Returns a function that names a system for people. Every page uses it: the stored name `local` means LVM in a command. */
export function useSystemLabel(): (system: string) => string {
  const systems = useResource<System[]>('/systems').data;
  return (system) => (systems ? (systems.find(({ name }) => name === system)?.address ?? system) : '…');
}

export function addressOf(
  systems: Pick<System, 'name' | 'address' | 'served'>[],
  system: string,
  path: string,
): string {
  const found = systems.find(({ name }) => name === system);
  return systems.length === 1 && found?.served ? path : `${found?.address ?? system}:${path}`;
}

/** Returns an NBD address with another export name. Any other address stays as it is. */
export function withExport(address: string, name: string): string {
  return address.replace(/^(nbd[^:]*:\/\/[^/]*\/)[^?]*/, (_, server: string) => server + name);
}

/** QEMU's option for a volume, as `lumeo volume export` prints it. A guest waits for an NBD server to return. */
export function driveOf(endpoint: string, { uuid, isReadOnly }: Pick<Volume, 'uuid' | 'isReadOnly'>): string {
  const address = withExport(endpoint, `reconnect/${uuid}`);
  const file = `file=${address.replaceAll(',', ',,')}${endpoint.startsWith('nbd') ? ',file.reconnect-delay=2147483647' : ''}`;
  return `-drive ${quoted(`${file},format=raw,if=virtio,${isReadOnly ? 'readonly=on' : 'discard=unmap'}`)}`;
}

/** Quotes a string as one shell argument. */
function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

/** Returns the highest threshold that a ratio from 0 to 1 has reached. */
export function levelOf(share: number, thresholds: Thresholds | null | undefined): 'critical' | 'warning' | null {
  return (['critical', 'warning'] as const).find((level) => share >= (thresholds?.[level] ?? Infinity)) ?? null;
}
