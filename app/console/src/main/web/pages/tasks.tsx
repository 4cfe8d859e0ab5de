import { useResource } from '../api/live.ts';
import type { Task } from '../api/model.ts';
import { titleOf } from '../audit-actions.ts';
import { percent } from '../format.ts';
import { Empty, Lines, Page } from '../components/page.tsx';
import type { Tone } from '../components/widgets.tsx';
import { State, Time } from '../components/widgets.tsx';
import { StopTask, TaskProgress, hasDamage } from '../components/task.tsx';
import { useMessages } from '../messages/index.ts';
import { useActorLabel } from '../session.tsx';

const STATES: Record<Task['state'], Tone> = {
  running: 'busy',
  done: 'good',
  failed: 'critical',
  cancelled: 'quiet',
};

/** Lists long-running tasks with their progress and outcome. */
export function TasksPage() {
  const { t } = useMessages();
  const tasks = useResource<Task[]>('/tasks');
  const newestFirst = { ...tasks, data: tasks.data?.toSorted((a, b) => b.startedAt.localeCompare(a.startedAt)) };
  return (
    <Page title={t.pages.tasks} about={t.tasks.about}>
      <Lines of={newestFirst} empty={<Empty title={t.tasks.none} about={t.tasks.noneAbout} />}>
        {(task) => <TaskLine key={task.id} task={task} />}
      </Lines>
    </Page>
  );
}

export function TaskLine({ task }: { task: Task }) {
  const { t } = useMessages();
  const actorLabel = useActorLabel();
  return (
    <li>
      {hasDamage(task) ? (
        <State tone="critical">{t.backups.damaged}</State>
      ) : (
        <State tone={STATES[task.state]}>{t.tasks.states[task.state]}</State>
      )}
      <div>
        <strong>{titleOf(task, t)}</strong>
        <TaskProgress task={task} />
      </div>
      <span>
        {task.state === 'running' && task.total > 0 && `${percent(task.done, task.total)} · `}
        {actorLabel(task.actor ?? task.by)} · <Time at={task.endedAt ?? task.startedAt} />
      </span>
      <StopTask task={task} />
    </li>
  );
}
