import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Task } from '../api/model.ts';
import { change, problemOf } from '../api/request.ts';
import { titleOf } from '../deeds.ts';
import { percent } from '../format.ts';
import { Empty, Failure, Loaded, Page } from '../parts/page.tsx';
import type { Tone } from '../parts/small.tsx';
import { State, Time } from '../parts/small.tsx';
import { useSession } from '../session.tsx';
import { useWords } from '../words/index.ts';

const STATES: Record<Task['state'], Tone> = {
  running: 'busy',
  done: 'good',
  failed: 'critical',
  cancelled: 'quiet',
};

/** What takes long, as it goes, and how it ended. */
export function TasksPage() {
  const { t } = useWords();
  const { may } = useSession();
  const tasks = useResource<Task[]>('/tasks');
  const [problem, setProblem] = useState<Error | null>(null);
  const cancel = async (task: Task): Promise<void> => {
    try {
      await change('DELETE', `/tasks/${task.id}`);
      await refresh('/tasks');
    } catch (failure) {
      setProblem(failure as Error);
    }
  };
  return (
    <Page title={t.pages.tasks} about={t.tasks.about}>
      {problem && <Failure problem={problem} />}
      <Loaded of={tasks}>
        {(all) =>
          all.length === 0 ? (
            <Empty title={t.tasks.none}>{t.tasks.noneAbout}</Empty>
          ) : (
            <ul className="lines tasks">
              {all
                .toSorted((a, b) => b.startedAt.localeCompare(a.startedAt))
                .map((task) => (
                  <li key={task.id}>
                    <State tone={STATES[task.state]}>{t.tasks.states[task.state]}</State>
                    <div>
                      <strong>{titleOf(task, t)}</strong>
                      {task.state === 'running' && (
                        <progress
                          aria-label={titleOf(task, t)}
                          max={task.total || 1}
                          {...(task.total ? { value: task.done } : {})}
                        />
                      )}
                      {task.problem && <Failure problem={problemOf(task.problem)} />}
                    </div>
                    <span>
                      {task.state === 'running' && task.total > 0 && `${percent(task.done, task.total)} · `}
                      {task.by} · <Time at={task.endedAt ?? task.startedAt} />
                    </span>
                    {task.state === 'running' && may('operator') && (
                      <button type="button" onClick={() => void cancel(task)} aria-label={`${t.tasks.cancel}: ${titleOf(task, t)}`}>
                        {t.tasks.cancel}
                      </button>
                    )}
                  </li>
                ))}
            </ul>
          )
        }
      </Loaded>
    </Page>
  );
}
