import { useEffect, useRef, useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Configuration, ConfigurationVersion, Mistake } from '../api/model.ts';
import { ask, change } from '../api/request.ts';
import { Dialog, Field } from '../parts/dialog.tsx';
import { Empty, Failure, Loaded, Section } from '../parts/page.tsx';
import { Time } from '../parts/small.tsx';
import { useSession } from '../session.tsx';
import { useWords } from '../words/index.ts';

/** The file that everything follows: its text, checked while one types, and all that it ever was. */
export function ConfigurationPart() {
  const { t, say } = useWords();
  const { may } = useSession();
  const configuration = useResource<Configuration>('/configuration');
  const versions = useResource<ConfigurationVersion[]>('/configuration/versions');
  const [shown, setShown] = useState<ConfigurationVersion | null>(null);
  return (
    <>
      <Section title={t.settings.configuration} about={t.settings.configurationAbout}>
        <Loaded of={configuration}>
          {(now) => <Editor key={String(now.version)} text={now.text} isReadOnly={!may('administrator')} />}
        </Loaded>
      </Section>
      <Section title={t.settings.history}>
        <Loaded of={versions}>
          {(all) =>
            all.length === 0 ? (
              <Empty title={t.settings.noHistory} />
            ) : (
              <ul className="lines">
                {all.map((version) => (
                  <li key={version.number}>
                    <div>
                      <strong>
                        {version.number}. {say(version.comment ?? '–')}
                      </strong>
                      <p>{version.author}</p>
                    </div>
                    <Time at={version.at} />
                    <button
                      type="button"
                      onClick={() => setShown(version)}
                      aria-label={`${t.settings.difference}: ${String(version.number)}`}
                    >
                      {t.settings.difference}
                    </button>
                  </li>
                ))}
              </ul>
            )
          }
        </Loaded>
      </Section>
      {shown && (
        <Version version={shown} latest={versions.data?.[0]?.number ?? 0} onClose={() => setShown(null)} />
      )}
    </>
  );
}

function Editor({ text: saved, isReadOnly }: { text: string; isReadOnly: boolean }) {
  const { t, say } = useWords();
  const [text, setText] = useState(saved);
  const [found, setFound] = useState<Mistake[]>([]);
  const mistakes = text === saved ? [] : found;
  const [problem, setProblem] = useState<Error | null>(null);
  const [isSaving, setSaving] = useState(false);
  const area = useRef<HTMLTextAreaElement>(null);

  useEffect(() => {
    if (text === saved) {
      return undefined;
    }
    const checking = window.setTimeout(() => {
      change<Mistake[]>('POST', '/configuration/check', { text }).then((answer) => {
        setFound(answer);
        setProblem(null);
      }, setProblem);
    }, 400);
    return () => window.clearTimeout(checking);
  }, [text, saved]);

  const show = (mistake: Mistake): void => {
    const lines = text.split('\n');
    const start = lines.slice(0, mistake.line - 1).reduce((sum, line) => sum + line.length + 1, 0);
    area.current?.focus();
    area.current?.setSelectionRange(start + mistake.column - 1, start + (lines[mistake.line - 1]?.length ?? 0));
  };

  return (
    <>
      <textarea
        ref={area}
        className="editor"
        aria-label={t.settings.configuration}
        value={text}
        rows={Math.min(32, Math.max(12, text.split('\n').length + 1))}
        spellCheck={false}
        readOnly={isReadOnly}
        onChange={(event) => setText(event.target.value)}
      />
      {problem && <Failure problem={problem} />}
      <ul className="mistakes" aria-live="polite">
        {mistakes.map((mistake) => (
          <li key={`${mistake.line}:${mistake.column} ${mistake.message}`}>
            <button type="button" className="plain" onClick={() => show(mistake)}>
              {t.settings.line(mistake.line)}
            </button>{' '}
            {say(mistake.message)}
          </li>
        ))}
      </ul>
      {text !== saved && (
        <div className="actions">
          <button type="button" className="primary" disabled={mistakes.length > 0} onClick={() => setSaving(true)}>
            {t.save}
          </button>
          <button type="button" onClick={() => setText(saved)}>
            {t.policies.discard}
          </button>
        </div>
      )}
      {isSaving && <Save text={text} before={saved} onClose={() => setSaving(false)} />}
    </>
  );
}

function Save({ text, before, onClose }: { text: string; before: string; onClose: () => void }) {
  const { t } = useWords();
  const [comment, setComment] = useState('');
  return (
    <Dialog
      title={t.settings.saveConfiguration}
      action={t.save}
      onClose={onClose}
      onDo={async () => {
        const now = await ask<Configuration>('GET', '/configuration');
        if (now.body.text !== before) {
          throw new Error(t.settings.changedMeanwhile);
        }
        await ask('PUT', '/configuration', { text, comment }, { ifMatch: now.etag });
        await refresh('/configuration', '/policies', '/systems', '/overview');
      }}
    >
      <Field label={t.comment}>
        {(id) => <input id={id} value={comment} onChange={(event) => setComment(event.target.value)} />}
      </Field>
    </Dialog>
  );
}

interface VersionProps {
  version: ConfigurationVersion;
  latest: number;
  onClose: () => void;
}

/** What going back to a version would change; of the one in force, what it has changed. */
function Version({ version, latest, onClose }: VersionProps) {
  const { t } = useWords();
  const isInForce = version.number === latest;
  const since = isInForce ? '' : `?from=${latest}`;
  const diff = useResource<{ diff: string }>(`/configuration/versions/${version.number}/diff${since}`);
  return (
    <Dialog
      title={t.settings.versionTitle(version.number)}
      action={t.settings.goBack}
      isWide
      isReady={!isInForce}
      onClose={onClose}
      onDo={async () => {
        await change('POST', `/configuration/versions/${version.number}/rollback`);
        await refresh('/configuration', '/policies', '/systems', '/overview');
      }}
    >
      <p>{isInForce ? t.settings.inForce : t.settings.goBackAbout(version.number)}</p>
      <Loaded of={diff}>
        {(found) =>
          found.diff.trim() === '' ? <p className="hint">{t.settings.noDifference}</p> : <Difference text={found.diff} />
        }
      </Loaded>
    </Dialog>
  );
}

export function Difference({ text }: { text: string }) {
  const kinds: Record<string, string> = { '+': 'added', '-': 'removed', '@': 'place' };
  return (
    <pre className="diff">
      {text.split('\n').map((line, place) => (
        // Lines of a difference never move.
        // oxlint-disable-next-line react/no-array-index-key
        <span key={place} className={kinds[line[0] ?? ''] ?? ''}>
          {line}
          {'\n'}
        </span>
      ))}
    </pre>
  );
}
