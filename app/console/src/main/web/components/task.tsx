import { useEffect } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Schemas, Task } from '../api/model.ts';
import type { Method } from '../api/request.ts';
import { begin, change, get, problemOf } from '../api/request.ts';
import { titleOf } from '../audit-actions.ts';
import { Link } from '../router.tsx';
import { useSession } from '../session.tsx';
import { store } from '../store.ts';
import { useMessages } from '../messages/index.ts';
import { Action } from './action.tsx';
import { Failure } from './page.tsx';
import { ScrubResult, scrubOf } from './scrub-result.tsx';

/** The IDs of the background tasks started from this page. */
const begun = store<string[]>([]);

const dismiss = (id: string): void => begun.set(begun.get().filter((each) => each !== id));

const START_MILLIS = 150;

/**
 * Starts a long change and waits until it reports progress or ends. A rejection, such as an outdated plan, is
 * therefore thrown to the dialog if it is still open, so that it can plan again.
 */
export async function work(method: Method, path: string, body: unknown, isOpen: { current: boolean }): Promise<null> {
  let task = await begin(method, path, body);
  while (isOpen.current && task?.state === 'running' && task.done === 0) {
    await new Promise((resume) => window.setTimeout(resume, START_MILLIS));
    task = await get<Task>(`/tasks/${task.id}`);
  }
  if (isOpen.current && task?.problem) {
    throw problemOf(task.problem);
  }
  if (task) {
    begun.set([...begun.get(), task.id]);
  }
  return null;
}

/** Reloads all resources that a storage change may affect. */
export function changed(): Promise<void> {
  return refresh('/systems', '/overview', '/alerts', '/policies', '/migrations', '/tasks');
}

export function StartedTask() {
  const ids = begun.useValue();
  return (
    <div className="begun" role="status">
      {ids.map((id) => (
        <BegunTask key={id} id={id} />
      ))}
    </div>
  );
}

const LOOK_MILLIS = 1_000;
const MAX_NOTES = 3;
const GOODBYE_MILLIS = 4_000;

function BegunTask({ id }: { id: string }) {
  const { t } = useMessages();
  const { data: task, reload } = useResource<Task>(`/tasks/${id}`);
  const state = task?.state ?? 'running';
  const hasNotes = task !== undefined && (notesOf(task).length > 0 || scrubOf(task) !== null);

  useEffect(() => {
    if (state === 'running') {
      const looking = window.setInterval(() => void reload(), LOOK_MILLIS);
      return () => window.clearInterval(looking);
    }
    void changed();
    if (state === 'done' && !hasNotes) {
      const leaving = window.setTimeout(() => dismiss(id), GOODBYE_MILLIS);
      return () => window.clearTimeout(leaving);
    }
    return undefined;
  }, [state, hasNotes, reload, id]);

  if (!task) {
    return null;
  }
  return (
    <div className={`begun-task ${state}`}>
      <Link href="/tasks">{titleOf(task, t)}</Link>
      <span>{hasDamage(task) ? t.backups.damaged : t.tasks.states[state]}</span>
      <TaskProgress task={task} />
      <StopTask task={task} />
      {state !== 'running' && (
        <button type="button" onClick={() => dismiss(id)}>
          {t.close}
        </button>
      )}
    </div>
  );
}

/** A policy's task has its outcome in its title, and stops only when the policy is paused. */
const isOfPolicy = ({ by }: Task): boolean => by.startsWith('policy:');

/** Returns what is shown nowhere else: damage, or the notes of a canceled migration, whose volume may have moved anyway. */
function notesOf(task: Task): string[] {
  if (isOfPolicy(task)) {
    return [task.title];
  }
  return task.verb === 'migration.cancel'
    ? ((task.result as Schemas['CancelledMigration'] | null)?.notes ?? [])
    : damageOf(task).slice(0, MAX_NOTES);
}

/** The damage that a salvage or a verification of backups has found. */
function damageOf({ verb, result }: Task): string[] {
  if (verb === 'repository.backup') {
    return (
      (result as Schemas['BackupResult'] | null)?.damage?.map(
        ({ offset, lengthBytes }) => `bytes ${offset}–${offset + lengthBytes - 1} could not be salvaged`,
      ) ?? []
    );
  }
  const report =
    verb === 'backup.verify' || verb === 'repository.verify' ? (result as Schemas['VerificationReport'] | null) : null;
  return report?.damage.map(({ message }) => message) ?? [];
}

/** Whether a verification or a scrub has left damage. */
export function hasDamage(task: Task): boolean {
  const scrub = scrubOf(task);
  return scrub
    ? scrub.mode !== 'accept' && scrub.affected.some(({ damaged }) => damaged.length > 0)
    : damageOf(task).length > 0;
}

/** Shows the progress or outcome of a task. */
export function TaskProgress({ task }: { task: Task }) {
  const { t } = useMessages();
  if (task.state === 'running') {
    return (
      <>
        <progress aria-label={titleOf(task, t)} max={task.total || 1} value={task.total ? task.done : undefined} />
        {task.waiting && <p lang="en">{task.waiting}</p>}
      </>
    );
  }
  const scrub = scrubOf(task);
  if (scrub) {
    return <ScrubResult report={scrub} />;
  }
  return task.problem ? (
    <Failure problem={problemOf(task.problem)} />
  ) : (
    notesOf(task).map((note) => (
      <p key={note} lang="en">
        {note}
      </p>
    ))
  );
}

export function StopTask({ task }: { task: Task }) {
  const { t } = useMessages();
  const stop = (): Promise<void> => change('DELETE', `/tasks/${task.id}`).then(() => refresh('/tasks'));
  return (
    useSession().may('operator') &&
    task.state === 'running' &&
    !isOfPolicy(task) && <Action label={t.tasks.cancel} of={titleOf(task, t)} onDo={stop} />
  );
}
