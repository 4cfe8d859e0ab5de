import type { ReactNode } from 'react';
import { useEffect, useRef, useState } from 'react';
import { usePreview } from '../api/preview.ts';
import type { Change, Message, Plan, RemedyResult, RunLine } from '../api/model.ts';
import type { Method } from '../api/request.ts';
import { change } from '../api/request.ts';
import { actionName } from '../audit-actions.ts';
import { commandLine } from '../format.ts';
import type { Localized } from '../server-text.ts';
import { localized, messageOf } from '../server-text.ts';
import { useMessages } from '../messages/index.ts';
import type { Closing } from './dialog.tsx';
import { Dialog } from './dialog.tsx';
import { Failure } from './page.tsx';
import { changed, work } from './task.tsx';
import { useAddress, useSystemLabel } from '../storage.ts';

/** The dialog for all storage changes. It shows the server's plan and applies exactly that plan. */

export interface ChangeRequest {
  method: Method;
  /** Relative to /api/v1. */
  path: string;
  query?: Record<string, string>;
  body?: unknown;
}

interface PlannedProps extends Closing {
  title: string;
  action: string;
  /** Null while the input is incomplete. */
  wish: ChangeRequest | null;
  /** The name that has to be typed, for a change that cannot be undone. */
  confirm?: string | undefined;
  /** Whether the change may take minutes and therefore runs as a task. */
  isLong?: boolean;
  children?: ReactNode;
  /** Called on completion with the UUID of the created object, or once the task has started. */
  leave?: (uuid: string) => void;
}

export function PlanDialog({ title, action, wish, confirm, isLong, children, onClose, leave }: PlannedProps) {
  const { t } = useMessages();
  // A change updates the lists from which its request is built. That must not trigger another plan.
  const [applied, setApplied] = useState<ChangeRequest | null>(null);
  const { plan, messages = [], runs, problem, askAgain } = useDryRun(applied ?? wish);
  const isOpen = useRef(true);
  useEffect(() => {
    isOpen.current = true;
    return () => void (isOpen.current = false);
  }, []);
  const apply = async (): Promise<void> => {
    if (!wish) {
      return;
    }
    setApplied(wish);
    const page = location.pathname;
    try {
      const path = withQuery(wish, plan ? { sequence: String(plan.sequence) } : { dryRun: 'false' });
      const done = await (isLong
        ? work(wish.method, path, wish.body, isOpen)
        : change<Partial<Change>>(wish.method, path, wish.body));
      await changed();
      if (location.pathname === page) {
        leave?.(done?.created?.[0] ?? '');
      }
    } catch (failure) {
      // Plan again, because an outdated plan would be rejected on every retry.
      await changed();
      setApplied(null);
      askAgain();
      throw failure;
    }
  };
  return (
    <Dialog
      title={title}
      action={action}
      confirm={confirm}
      isReady={plan ? plan.steps.length > 0 : runs !== undefined}
      onDo={apply}
      onClose={onClose}
    >
      {children}
      {problem && <Failure problem={problem} retry={askAgain} />}
      {plan && <Steps plan={plan} messages={messages} />}
      {runs && <Runs runs={runs} />}
      {wish && !(plan ?? runs ?? problem) && (
        <p className="hint" role="status">
          {t.plan.making}
        </p>
      )}
    </Dialog>
  );
}

function withQuery({ path, query }: ChangeRequest, more: Record<string, string>): string {
  return `${path}?${new URLSearchParams({ ...query, ...more }).toString()}`;
}

type Answer = Change | RemedyResult | RunLine | RunLine[];

function useDryRun(wish: ChangeRequest | null) {
  const { answer, isCurrent, problem, askAgain } = usePreview<Answer>(
    wish?.method ?? 'POST',
    wish && withQuery(wish, { dryRun: 'true' }),
    wish?.body,
  );
  return { ...(answer && isCurrent && !problem ? dryRunOf(answer) : {}), problem, askAgain };
}

/** A change has a plan; a copy or the run of a policy has a line for each thing it does. */
function dryRunOf(answer: Answer): { plan?: Plan; messages?: Message[]; runs?: RunLine[] } {
  if (Array.isArray(answer) || 'verb' in answer) {
    return { runs: [answer].flat() };
  }
  return 'plan' in answer ? { plan: answer.plan, messages: answer.messages } : dryRunOf(answer.change ?? answer.runs);
}

function Steps({ plan, messages }: { plan: Plan; messages: Message[] }) {
  const { t, language } = useMessages();
  if (plan.steps.length === 0) {
    return <p>{t.plan.nothing}</p>;
  }
  const shown = (text: string): Localized => localized(messageOf(text, messages), language);
  const warnings = plan.warnings.map(shown).map((warning) => ({ ...warning, text: t.plan.warning(warning.text) }));
  const lines = [...[...plan.expected, ...plan.notes].map(shown), ...warnings];
  return (
    <>
      {plan.loss && (
        <p className="error">
          <Text of={shown(plan.loss)} />
        </p>
      )}
      {lines.length > 0 && (
        <ul className="preview" aria-label={t.plan.title}>
          {lines.map((line) => (
            <li key={line.text}>
              <Text of={line} />
            </li>
          ))}
        </ul>
      )}
      <details>
        <summary>{t.plan.commands}</summary>
        <ol className="commands">
          {plan.steps.map((step) => (
            <li key={step.title}>
              <Text of={shown(step.title)} />
              {step.arguments.length > 0 && <code lang="en">{commandLine(step.arguments)}</code>}
            </li>
          ))}
        </ol>
      </details>
    </>
  );
}

function Text({ of: { text, lang } }: { of: Localized }) {
  return <span lang={lang}>{text}</span>;
}

function Runs({ runs }: { runs: RunLine[] }) {
  const { t, language } = useMessages();
  const address = useAddress();
  const labelOf = useSystemLabel();
  return runs.length === 0 ? (
    <p>{t.plan.nothing}</p>
  ) : (
    <ul className="preview" aria-label={t.plan.title}>
      {runs.map((line) => (
        <li key={`${line.host} ${line.verb} ${line.object}`} className={line.result === 'dry-run' ? '' : 'error'}>
          <strong>{actionName(line.verb, t)}</strong>{' '}
          {line.object ? address(line.host, line.object) : labelOf(line.host)}
          {line.result !== 'dry-run' && t.marks.aside(t.results[line.result] ?? line.result)}
          <p className="hint">
            <Text of={localized(line.message, language)} />
          </p>
        </li>
      ))}
    </ul>
  );
}
