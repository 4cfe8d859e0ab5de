import { useState } from 'react';
import { refresh } from '../api/live.ts';
import type { RunLine, Volume } from '../api/model.ts';
import { change } from '../api/request.ts';
import { Dialog, TextField } from '../parts/dialog.tsx';
import { Failure, Section } from '../parts/page.tsx';
import type { Tone } from '../parts/small.tsx';
import { Fact, Facts, State } from '../parts/small.tsx';
import { useSession } from '../session.tsx';
import type { Located } from '../storage.ts';
import { pathOf } from '../storage.ts';
import { useWords } from '../words/index.ts';

const RESULTS: Record<string, Tone> = { done: 'good', refused: 'warning', failed: 'critical' };

/** Why a snapshot stays, who wants it to, and whether it can be read. */
export function Keeping({ snapshot }: { snapshot: Located<Volume> }) {
  const { t, say } = useWords();
  const { may, session } = useSession();
  const [isHolding, setHolding] = useState(false);
  const [isVerifying, setVerifying] = useState(false);
  const [line, setLine] = useState<RunLine | null>(null);
  const [problem, setProblem] = useState<Error | null>(null);

  const act = async (method: 'POST' | 'DELETE', path: string, body?: unknown): Promise<void> => {
    setProblem(null);
    setLine(null);
    try {
      setLine(await change<RunLine>(method, pathOf(snapshot) + path, body));
      await refresh('/systems', '/retention', '/audit');
    } catch (failure) {
      setProblem(failure as Error);
    }
  };
  const verify = async (): Promise<void> => {
    setVerifying(true);
    await act('POST', '/verify');
    setVerifying(false);
  };

  return (
    <Section
      title={t.keeping.title}
      about={t.keeping.about}
      actions={
        may('operator') && (
          <>
            <button type="button" onClick={() => setHolding(true)}>
              {t.keeping.hold}
            </button>
            <button type="button" disabled={isVerifying} onClick={() => void verify()}>
              {isVerifying ? t.working : t.keeping.verify}
            </button>
          </>
        )
      }
    >
      {problem && <Failure problem={problem} />}
      {line && (
        <p className="calm" role="status">
          <State tone={RESULTS[line.result] ?? 'quiet'}>{t.results[line.result] ?? line.result}</State>{' '}
          {say(line.reason ?? '')}
        </p>
      )}
      <Facts>
        <Fact name={t.keeping.policy}>{snapshot.policy ?? t.none}</Fact>
        <Fact name={t.keeping.held}>
          {snapshot.held.length === 0
            ? t.none
            : snapshot.held.map((by) => (
                <span key={by} className="tag">
                  {by}{' '}
                  {may('operator') && (
                    <button
                      type="button"
                      className="plain"
                      aria-label={`${t.keeping.release}: ${by}`}
                      onClick={() => void act('DELETE', `/holds/${encodeURIComponent(by)}`)}
                    >
                      {t.keeping.release}
                    </button>
                  )}
                </span>
              ))}
        </Fact>
      </Facts>
      {isHolding && (
        <Hold
          name={snapshot.name}
          by={session.user}
          onHold={(by) => act('POST', '/holds', { by })}
          onClose={() => setHolding(false)}
        />
      )}
    </Section>
  );
}

interface HoldProps {
  name: string;
  by: string;
  onHold: (by: string) => Promise<void>;
  onClose: () => void;
}

function Hold({ name, by: proposed, onHold, onClose }: HoldProps) {
  const { t } = useWords();
  const [by, setBy] = useState(proposed);
  return (
    <Dialog
      title={t.keeping.holdOf(name)}
      action={t.keeping.hold}
      isReady={/^[\w+.-]+$/.test(by)}
      onClose={onClose}
      onDo={() => onHold(by)}
    >
      <p>{t.keeping.holdAbout}</p>
      <TextField label={t.keeping.by} hint={t.keeping.byHint} value={by} onChange={setBy} />
    </Dialog>
  );
}
