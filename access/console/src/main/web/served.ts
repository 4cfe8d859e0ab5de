import type { Resource } from './api/live.ts';
import { useResource } from './api/live.ts';
import type { ServedPool, System } from './api/model.ts';
import { Problem } from './api/request.ts';

/** The pools that this server serves itself; a server that only looks after hosts has none. */
export function useServed(): Resource<ServedPool[]> {
  const pools = useResource<ServedPool[]>('/pools');
  const isNone = pools.problem instanceof Problem && pools.problem.status === 404;
  return isNone ? { ...pools, data: [], problem: undefined } : pools;
}

/** Whether a system is the pool that this server serves itself. */
export function isServedHere(system: System, pool: ServedPool): boolean {
  return pool.data.startsWith(`${system.where}/`);
}

/** What the pool is called among the hosts. */
export function nameOf(pool: ServedPool, systems: System[] | undefined): string {
  return systems?.find((system) => isServedHere(system, pool))?.name ?? pool.name;
}

/** What tells a command which pool is meant, wherever it is given. */
export function inFolder(pool: ServedPool): string {
  const file = [pool.metadata, pool.data].find((each) => !each.startsWith('/dev/'));
  return file === undefined ? '' : ` --dir ${quoted(file.slice(0, file.lastIndexOf('/')))}`;
}

/** As one word for a shell. */
export function quoted(word: string): string {
  return /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

/** The systems whose storage is seen through commands, not through this server. */
export function useHosts(): Resource<System[]> {
  const { data: served, problem } = useServed();
  const systems = useResource<System[]>('/systems');
  const hosts = served && systems.data?.filter((system) => !served.some((pool) => isServedHere(system, pool)));
  return { ...systems, data: hosts, problem: systems.problem ?? problem };
}
