import { useEffect, useState } from 'react';
import { useResource } from '../api/live.ts';
import type { AuditRecord } from '../api/model.ts';
import { change, get } from '../api/request.ts';
import { deed, named } from '../deeds.ts';
import { count, moment } from '../format.ts';
import { Empty, Failure, Loaded, Page } from '../parts/page.tsx';
import { State } from '../parts/small.tsx';
import { useWords } from '../words/index.ts';

const PAGE = 100;

interface Verdict {
  valid: boolean;
  entries: number;
  problem: string | null;
  withoutOutcome: { sequence: number }[];
}

export function AuditPage() {
  const { t, language, say } = useWords();
  const [text, setText] = useState('');
  const [query, setQuery] = useState('');
  const [verdict, setVerdict] = useState<Verdict | null>(null);
  const [problem, setProblem] = useState<Error | null>(null);
  useEffect(() => {
    const asking = window.setTimeout(() => setQuery(text), 250);
    return () => window.clearTimeout(asking);
  }, [text]);
  const first = `/audit?limit=${PAGE}${query ? `&text=${encodeURIComponent(query)}` : ''}`;
  const records = useResource<AuditRecord[]>(first);
  const verify = async (): Promise<void> => {
    setProblem(null);
    try {
      setVerdict(await change<Verdict>('POST', '/audit/verify'));
    } catch (failure) {
      setProblem(failure as Error);
    }
  };
  return (
    <Page
      title={t.pages.audit}
      about={t.audit.about}
      actions={
        <button type="button" onClick={() => void verify()}>
          {t.audit.verify}
        </button>
      }
    >
      {problem && <Failure problem={problem} />}
      {verdict && (
        <p className="calm" role="status">
          <State tone={verdict.valid ? 'good' : 'critical'}>
            {verdict.valid ? t.audit.valid : t.audit.broken}
          </State>{' '}
          {verdict.problem ? say(verdict.problem) : t.audit.validAbout(count(verdict.entries, language))}
          {verdict.withoutOutcome.length > 0 &&
            ` ${t.audit.withoutOutcome(verdict.withoutOutcome.map((line) => line.sequence).join(', '))}`}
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
      </div>
      <Loaded of={records}>
        {(newest) =>
          newest.length === 0 ? (
            <Empty title={query ? t.audit.noneSuch : t.audit.none} />
          ) : (
            <Records key={query} query={first} newest={newest} />
          )
        }
      </Loaded>
    </Page>
  );
}

/** The newest, and older ones as they are asked for. */
function Records({ query, newest }: { query: string; newest: AuditRecord[] }) {
  const { t } = useWords();
  const [older, setOlder] = useState<AuditRecord[]>([]);
  const [isEnd, setEnd] = useState(newest.length < PAGE);
  const [problem, setProblem] = useState<Error | null>(null);
  const known = new Set(newest.map((each) => each.sequence));
  const all = [...newest, ...older.filter((each) => !known.has(each.sequence))];
  const more = async (): Promise<void> => {
    const last = all.at(-1);
    try {
      const next = await get<AuditRecord[]>(`${query}&after=${last?.sequence ?? ''}`);
      setOlder([...older, ...next]);
      setEnd(next.length < PAGE);
    } catch (failure) {
      setProblem(failure as Error);
    }
  };
  return (
    <>
      <ol className="records">
        {all.map((record) => (
          <Record key={record.sequence} record={record} />
        ))}
      </ol>
      {problem && <Failure problem={problem} retry={more} />}
      {!isEnd && (
        <button type="button" onClick={() => void more()}>
          {t.audit.older}
        </button>
      )}
    </>
  );
}

function Record({ record }: { record: AuditRecord }) {
  const { t, language, say } = useWords();
  return (
    <li>
      <details>
        <summary>
          <time dateTime={record.at}>{moment(record.at, language)}</time>
          <span className="actor">{record.actor}</span>
          <span>
            <strong>{deed(record.verb, t)}</strong> {named(record.object)}
            {record.reason && <small>{say(record.reason)}</small>}
          </span>
          <span className={`result ${record.result}`}>{t.results[record.result] ?? record.result}</span>
        </summary>
        <dl className="facts">
          <div>
            <dt>{t.audit.sequence}</dt>
            <dd>{record.sequence}</dd>
          </div>
          <div>
            <dt>{t.audit.verb}</dt>
            <dd>{record.verb}</dd>
          </div>
          <div>
            <dt>{t.audit.object}</dt>
            <dd>{record.object || '–'}</dd>
          </div>
          <div>
            <dt>{t.audit.via}</dt>
            <dd>{record.via}</dd>
          </div>
          <div>
            <dt>{t.audit.reason}</dt>
            <dd>{say(record.reason || '–')}</dd>
          </div>
        </dl>
        <div className="two">
          <Values title={t.audit.before} of={record.before} />
          <Values title={t.audit.after} of={record.after} />
        </div>
        {record.commands.length > 0 && (
          <>
            <h3>{t.audit.commands}</h3>
            <pre>{record.commands.map((words) => words.join(' ')).join('\n')}</pre>
          </>
        )}
      </details>
    </li>
  );
}

function Values({ title, of }: { title: string; of: Record<string, string> }) {
  const entries = Object.entries(of);
  return entries.length === 0 ? null : (
    <div>
      <h3>{title}</h3>
      <pre>{entries.map(([name, value]) => `${name}: ${value}`).join('\n')}</pre>
    </div>
  );
}
