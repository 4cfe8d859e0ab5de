import { useEffect, useState } from 'react';
import { useResource } from '../api/live.ts';
import type { AuditRecord, Schemas } from '../api/model.ts';
import { change, get } from '../api/request.ts';
import { actionName, isIntent, nameIn, searchTerms } from '../audit-actions.ts';
import { commandLine, count, moment } from '../format.ts';
import { Action } from '../components/action.tsx';
import { Check } from '../components/dialog.tsx';
import { Empty, Loaded, Page } from '../components/page.tsx';
import { Fact, Facts, State } from '../components/widgets.tsx';
import { useMessages } from '../messages/index.ts';
import { useActorLabel } from '../session.tsx';

const PAGE = 100;

type Verdict = Schemas['AuditVerificationView'];

export function AuditPage() {
  const { t, language } = useMessages();
  const [text, setText] = useState('');
  const [query, setQuery] = useState('');
  const [showsAll, setShowsAll] = useState(false);
  const [verdict, setVerdict] = useState<Verdict | null>(null);
  useEffect(() => {
    const asking = window.setTimeout(() => setQuery(text), 250);
    return () => window.clearTimeout(asking);
  }, [text]);
  const first = `/audit?limit=${PAGE}&summary=${!showsAll}${query ? `&text=${encodeURIComponent(searchTerms(query, t))}` : ''}`;
  const records = useResource<AuditRecord[]>(first);
  const verify = (): Promise<void> => change<Verdict>('POST', '/audit/verify').then(setVerdict);
  return (
    <Page title={t.pages.audit} about={t.audit.about} actions={<Action label={t.audit.verify} onDo={verify} />}>
      {verdict && (
        <p className="calm" role="status">
          <State tone={verdict.valid ? 'good' : 'critical'}>{verdict.valid ? t.audit.valid : t.audit.broken}</State>{' '}
          {verdict.problem ? verdict.problem : t.audit.validAbout(count(verdict.entries, language))}
          {verdict.withoutOutcome.length > 0 &&
            t.marks.afterSentence +
              t.audit.withoutOutcome(verdict.withoutOutcome.map((line) => line.sequence).join(t.marks.list))}
        </p>
      )}
      <div className="filter">
        <input
          type="search"
          aria-label={t.filter}
          placeholder={t.audit.filter}
          value={text}
          onChange={(event) => setText(event.target.value)}
        />
        <Check label={t.audit.all} value={showsAll} onChange={setShowsAll} />
      </div>
      <Loaded of={records} empty={<Empty title={query ? t.audit.noneSuch : t.audit.none} />}>
        {(newest) => <Records key={first} query={first} newest={newest} />}
      </Loaded>
    </Page>
  );
}

/** Shows the newest records and loads older ones on demand. */
function Records({ query, newest }: { query: string; newest: AuditRecord[] }) {
  const { t } = useMessages();
  const [older, setOlder] = useState<AuditRecord[]>([]);
  const [isEnd, setEnd] = useState(newest.length < PAGE);
  const known = new Set(newest.map((each) => each.sequence));
  const all = [...newest, ...older.filter((each) => !known.has(each.sequence))];
  const more = async (): Promise<void> => {
    const next = await get<AuditRecord[]>(`${query}&after=${all.at(-1)?.sequence ?? ''}`);
    setOlder([...older, ...next]);
    setEnd(next.length < PAGE);
  };
  return (
    <>
      <ol className="records">
        {all.map((record) => (
          <Record key={record.sequence} record={record} />
        ))}
      </ol>
      {!isEnd && <Action label={t.audit.older} onDo={more} />}
    </>
  );
}

function Record({ record }: { record: AuditRecord }) {
  const { t, language } = useMessages();
  const actorLabel = useActorLabel();
  return (
    <li>
      <details>
        <summary>
          <time dateTime={record.at}>{moment(record.at, language)}</time>
          <span className="actor">{actorLabel(record.actor)}</span>
          <span>
            <strong>{actionName(record.verb, t)}</strong> {nameIn(record)}
            {record.reason && <small lang="en">{record.reason}</small>}
          </span>
          {!isIntent(record.verb) && (
            <span className={`result ${record.result}`}>{t.results[record.result] ?? record.result}</span>
          )}
        </summary>
        <Facts>
          <Fact name={t.audit.sequence}>{record.sequence}</Fact>
          <Fact name={t.audit.verb}>{record.verb}</Fact>
          <Fact name={t.audit.object}>{record.object || '–'}</Fact>
          <Fact name={t.audit.via}>{record.via}</Fact>
          <div>
            <dt>{t.audit.reason}</dt>
            <dd lang="en">{record.reason || '–'}</dd>
          </div>
        </Facts>
        <div className="two">
          <Values title={t.audit.before} of={record.before} />
          <Values title={t.audit.after} of={record.after} />
        </div>
        {record.commands.length > 0 && (
          <>
            <h3>{t.audit.commands}</h3>
            <pre>{record.commands.map(commandLine).join('\n')}</pre>
          </>
        )}
      </details>
    </li>
  );
}

function Values({ title, of }: { title: string; of: Record<string, string> }) {
  const { t } = useMessages();
  const entries = Object.entries(of);
  return entries.length === 0 ? null : (
    <div>
      <h3>{title}</h3>
      <pre>{entries.map(([name, value]) => `${name}${t.marks.colon}${value}`).join('\n')}</pre>
    </div>
  );
}
