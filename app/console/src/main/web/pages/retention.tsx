import { useState } from 'react';
import { refresh } from '../api/live.ts';
import type { RunLine, Volume } from '../api/model.ts';
import { change } from '../api/request.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Section } from '../components/page.tsx';
import type { Tone } from '../components/widgets.tsx';
import { Fact, Facts, State } from '../components/widgets.tsx';
import { to } from '../router.tsx';
import { useSession } from '../session.tsx';
import type { Located } from '../storage.ts';
import { pathOf } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

const RESULTS: Record<string, Tone> = { done: 'good', refused: 'warning', failed: 'critical' };

/** Shows a snapshot's retention reasons, holds and verification status. */
export function RetentionSection({ snapshot }: { snapshot: Located<Volume> }) {
  const { t } = useMessages();
  const { may } = useSession();
  const [line, setLine] = useState<RunLine | null>(null);
  const act = async (method: 'POST' | 'DELETE', path: string, body?: unknown): Promise<void> => {
    setLine(null);
    setLine(await change<RunLine>(method, pathOf(snapshot) + path, body));
    await refresh('/systems', '/retention', '/audit');
  };
  const actions = may('operator') && (
    <>
      <Opener
        label={t.keeping.hold}
        dialog={(onClose) => (
          <Hold name={snapshot.name} onHold={(by) => act('POST', '/holds', { by })} onClose={onClose} />
        )}
      />
      <Action label={t.keeping.verify} onDo={() => act('POST', '/verify')} />
    </>
  );
  return (
    <Section title={t.keeping.title} about={t.keeping.about} actions={actions}>
      {line && (
        <p className="calm" role="status">
          <State tone={RESULTS[line.result] ?? 'quiet'}>{t.results[line.result] ?? line.result}</State>{' '}
          {line.reason ?? ''}
        </p>
      )}
      <Facts>
        <Fact name={t.keeping.policy}>{snapshot.policy ?? t.none}</Fact>
        <Fact name={t.keeping.held}>
          {snapshot.holders.length === 0
            ? t.none
            : snapshot.holders.map((by) => (
                <span key={by} className="tag">
                  {by}{' '}
                  {may('operator') && (
                    <Action
                      label={t.keeping.release}
                      of={by}
                      style="plain"
                      onDo={() => act('DELETE', to('holds', by))}
                    />
                  )}
                </span>
              ))}
        </Fact>
      </Facts>
    </Section>
  );
}

function Hold({ name, onHold, onClose }: Closing & { name: string; onHold: (by: string) => Promise<void> }) {
  const { t } = useMessages();
  const [by, setBy] = useState(useSession().session.user);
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
