import { useEffect, useSyncExternalStore } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Task } from '../api/model.ts';
import { begin, problemOf } from '../api/request.ts';
import { titleOf } from '../deeds.ts';
import { Link } from '../router.tsx';
import { useWords } from '../words/index.ts';
import { Failure } from './page.tsx';

/** What was begun on this page and goes on while one does something else. */

let begun: string[] = [];
const listeners = new Set<() => void>();

function become(next: string[]): void {
  begun = next;
  listeners.forEach((listener) => listener());
}

/** Starts a change that may take long. What it touches is loaded again at its end. */
export async function work(method: 'POST' | 'PATCH' | 'DELETE', path: string, body?: unknown): Promise<null> {
  const task = await begin(method, path, body);
  if (task) {
    become([...begun, task.id]);
  }
  return null;
}

/** Loads everything again that a change of storage may touch. */
export function changed(): Promise<void> {
  return refresh('/systems', '/overview', '/alerts', '/policies', '/tasks');
}

export function Begun() {
  const ids = useSyncExternalStore(
    (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    () => begun,
  );
  return (
    <div className="begun" role="status">
      {ids.map((id) => (
        <BegunTask key={id} id={id} />
      ))}
    </div>
  );
}

const LOOK_MILLIS = 1_000;
const GOODBYE_MILLIS = 4_000;

function BegunTask({ id }: { id: string }) {
  const { t } = useWords();
  const { data: task, reload } = useResource<Task>(`/tasks/${id}`);
  const state = task?.state ?? 'running';
  const leave = (): void => become(begun.filter((each) => each !== id));

  useEffect(() => {
    if (state === 'running') {
      const looking = window.setInterval(() => void reload(), LOOK_MILLIS);
      return () => window.clearInterval(looking);
    }
    void changed();
    if (state === 'done') {
      const leaving = window.setTimeout(() => become(begun.filter((each) => each !== id)), GOODBYE_MILLIS);
      return () => window.clearTimeout(leaving);
    }
    return undefined;
  }, [state, reload, id]);

  if (!task) {
    return null;
  }
  return (
    <div className={`begun-task ${state}`}>
      <Link href="/tasks">{titleOf(task, t)}</Link>
      <span>{t.tasks.states[state]}</span>
      {state === 'running' && <progress max={task.total || 1} {...(task.total ? { value: task.done } : {})} />}
      {task.problem && <Failure problem={problemOf(task.problem)} />}
      {state !== 'running' && (
        <button type="button" onClick={leave}>
          {t.close}
        </button>
      )}
    </div>
  );
}
