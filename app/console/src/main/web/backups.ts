import { useEffect, useRef } from 'react';
import { refresh, useResource, useResources } from './api/live.ts';
import type { Backup, BackupList, Repository, Task, Volume } from './api/model.ts';
import { to } from './router.tsx';
import { useStorage } from './storage.ts';

/** The backups of all repositories, grouped by volume. */

export type Stored = Backup & { repository: string };

/** The backups of one volume, newest first. They share a history, which survives renaming and recovery. */
export type History = [Stored, ...Stored[]];

export const backupPath = ({ repository, shortId }: Pick<Stored, 'repository' | 'shortId'>): string =>
  to('repositories', repository, 'backups', shortId);

export const isBackupTask = ({ object }: Task): boolean => object.startsWith('repositories/');

/** @param backups in the server's order, oldest first */
export function historiesOf(repository: string, backups: Backup[]): History[] {
  const histories = new Map<string, History>();
  for (const backup of backups.toReversed()) {
    const stored = { ...backup, repository };
    const known = histories.get(backup.history);
    if (known) {
      known.push(stored);
    } else {
      histories.set(backup.history, [stored]);
    }
  }
  return [...histories.values()].toSorted(([a], [b]) => a.volume.localeCompare(b.volume));
}

export const belongsTo = (history: History, { uuid }: Volume): boolean =>
  history.some(({ volumeUuid }) => volumeUuid === uuid);

/** Loads one repository or all. One that is unavailable does not hide the others. */
export function useRepositories(only?: string) {
  const repositories = useResource<Repository[]>('/repositories');
  const chosen = repositories.data?.filter(({ name }) => (only ?? name) === name);
  const lists = useResources<BackupList>(chosen?.map(({ name }) => to('repositories', name, 'backups')) ?? []);
  useReloadAfterBackups();
  const data = chosen?.map((repository, place) => {
    const problem = lists[place]?.problem;
    const list = problem ? undefined : lists[place]?.data;
    return { ...repository, problem, list, histories: historiesOf(repository.name, list?.backups ?? []) };
  });
  return { ...repositories, data };
}

export type LoadedRepository = NonNullable<ReturnType<typeof useRepositories>['data']>[number];

/** A listing reads the repository, so it is repeated only when a task has ended or a policy has made a backup. */
function useReloadAfterBackups(): void {
  const ended = useResource<Task[]>('/tasks')
    .data?.filter(isBackupTask)
    .map(({ endedAt }) => endedAt);
  const backedUp = useStorage('volumes').data?.map(({ backedUpAt }) => backedUpAt);
  const version = ended && backedUp && [...ended, ...backedUp].join('');
  const seen = useRef(version);
  useEffect(() => {
    if (seen.current !== undefined && seen.current !== version) {
      void refresh('/repositories/');
    }
    seen.current = version;
  }, [version]);
}
