import { useRef, useState } from 'react';
import { usePreview } from '../api/preview.ts';
import { refresh, useResource } from '../api/live.ts';
import type { ConfigError, Configuration, ConfigurationVersion, Schemas } from '../api/model.ts';
import { Problem, ask, change } from '../api/request.ts';
import type { Closing } from '../components/dialog.tsx';
import { Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Empty, Failure, Line, Lines, Loaded, Section } from '../components/page.tsx';
import { Time } from '../components/widgets.tsx';
import { useMessages } from '../messages/index.ts';

/** The configuration editor, with live validation and version history. */
export function ConfigurationPart() {
  const { t } = useMessages();
  const configuration = useResource<Configuration>('/configuration');
  const versions = useResource<ConfigurationVersion[]>('/configuration/versions');
  const latest = versions.data?.[0]?.number ?? 0;
  return (
    <>
      <Section title={t.settings.configuration} about={t.settings.configurationAbout}>
        <Loaded of={configuration}>{(now) => <Editor key={String(now.version)} text={now.text} />}</Loaded>
      </Section>
      <Section title={t.settings.history}>
        <Lines of={versions} empty={<Empty title={t.settings.noHistory} />}>
          {(version) => (
            <Line
              key={version.number}
              title={`${version.number}${t.marks.ordinal}${version.comment ?? '–'}`}
              about={version.author}
            >
              <Time at={version.at} />
              <Opener
                label={t.settings.difference}
                of={String(version.number)}
                dialog={(onClose) => <Version version={version} latest={latest} onClose={onClose} />}
              />
            </Line>
          )}
        </Lines>
      </Section>
    </>
  );
}

function Editor({ text: saved }: { text: string }) {
  const { t } = useMessages();
  const [text, setText] = useState(saved);
  const { answer = [], problem } = usePreview<ConfigError[]>('POST', text === saved ? null : '/configuration/check', {
    text,
  });
  const errors = text === saved ? [] : answer;
  const [isSaving, setSaving] = useState(false);
  const area = useRef<HTMLTextAreaElement>(null);

  const show = (error: ConfigError): void => {
    const lines = text.split('\n');
    const start = lines.slice(0, error.line - 1).reduce((sum, line) => sum + line.length + 1, 0);
    area.current?.focus();
    area.current?.setSelectionRange(start + error.column - 1, start + (lines[error.line - 1]?.length ?? 0));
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
        onChange={(event) => setText(event.target.value)}
      />
      {problem && <Failure problem={problem} />}
      <ul className="errors" aria-live="polite">
        {errors.map((error) => (
          <li key={`${error.line}:${error.column} ${error.message}`}>
            <button type="button" className="plain" onClick={() => show(error)}>
              {t.settings.line(error.line)}
            </button>{' '}
            {error.message}
          </li>
        ))}
      </ul>
      {text !== saved && (
        <div className="actions">
          <button type="button" className="primary" disabled={errors.length > 0} onClick={() => setSaving(true)}>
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

function Save({ text, before, onClose }: Closing & { text: string; before: string }) {
  const { t } = useMessages();
  const [comment, setComment] = useState('');
  return (
    <Dialog
      title={t.settings.saveConfiguration}
      action={t.save}
      onClose={onClose}
      onDo={async () => {
        const now = await ask<Configuration>('GET', '/configuration');
        if (now.body.text !== before) {
          throw new Problem(412, t.settings.saveConfiguration, t.settings.changedMeanwhile);
        }
        await ask('PUT', '/configuration', { text, comment }, { ifMatch: now.etag });
        await refresh('/configuration', '/policies', '/systems', '/overview');
      }}
    >
      <TextField label={t.comment} value={comment} onChange={setComment} />
    </Dialog>
  );
}

/** Shows the diff of a rollback to a version or, for the current version, the changes that it introduced. */
function Version({ version, latest, onClose }: Closing & { version: ConfigurationVersion; latest: number }) {
  const { t } = useMessages();
  const isInForce = version.number === latest;
  const since = isInForce ? '' : `?from=${latest}`;
  const diff = useResource<Schemas['ConfigurationDiffView']>(`/configuration/versions/${version.number}/diff${since}`);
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
          found.diff.trim() === '' ? (
            <p className="hint">{t.settings.noDifference}</p>
          ) : (
            <Difference text={found.diff} />
          )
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
        // Diff lines are never reordered.
        // oxlint-disable-next-line react/no-array-index-key
        <span key={place} className={kinds[line[0] ?? ''] ?? ''}>
          {line}
          {'\n'}
        </span>
      ))}
    </pre>
  );
}
