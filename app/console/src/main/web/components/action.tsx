import { useState } from 'react';
import { useMessages } from '../messages/index.ts';
import { Failure } from './page.tsx';

/** Runs a button's action and tracks its progress and error. */
export function useAction(firstProblem: Error | null = null) {
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState(firstProblem);
  const run = (action: () => Promise<unknown>): void => {
    setBusy(true);
    setProblem(null);
    void action()
      .catch(setProblem)
      .finally(() => setBusy(false));
  };
  return { run, isBusy, failure: problem && <Failure problem={problem} /> };
}

export interface ButtonProps {
  label: string;
  /** The action's target, which distinguishes similar buttons on a page. */
  of?: string;
  style?: 'primary' | 'dangerous' | 'plain' | undefined;
}

/** A button that acts without a dialog. It prevents double submission and shows errors inline. */
export function Action({ label, of, style, onDo }: ButtonProps & { onDo: () => Promise<unknown> }) {
  const { t } = useMessages();
  const { run, isBusy, failure } = useAction();
  return (
    <>
      <button
        type="button"
        className={style}
        disabled={isBusy}
        aria-label={of && `${label}${t.marks.colon}${of}`}
        onClick={() => run(onDo)}
      >
        {isBusy ? t.working : label}
      </button>
      {failure}
    </>
  );
}
