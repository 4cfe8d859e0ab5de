import { useEffect, useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Configuration, Policy, PolicyPreview, Retention, RunLine } from '../api/model.ts';
import { ask, change } from '../api/request.ts';
import type { CalendarDay } from '../calendar.ts';
import { calendarOf, longestFirst } from '../calendar.ts';
import { deed } from '../deeds.ts';
import { clock, moment } from '../format.ts';
import { Dialog, Field } from '../parts/dialog.tsx';
import { Empty, Failure, Loaded, Page, Section } from '../parts/page.tsx';
import type { Tone } from '../parts/small.tsx';
import { Command, Fact, Facts, State, Tags, Time } from '../parts/small.tsx';
import type { Column } from '../parts/table.tsx';
import { Table } from '../parts/table.tsx';
import { to } from '../router.tsx';
import { useSession } from '../session.tsx';
import type { Words } from '../words/index.ts';
import { useWords } from '../words/index.ts';

export function PoliciesPage() {
  const { t } = useWords();
  const { may } = useSession();
  const policies = useResource<Policy[]>('/policies');
  const [isMaking, setMaking] = useState(false);
  const make = may('administrator') && (
    <button type="button" className="primary" onClick={() => setMaking(true)}>
      {t.policies.make}
    </button>
  );
  return (
    <Page title={t.pages.policies} about={t.policies.about} actions={make}>
      <Loaded of={policies}>
        {(all) =>
          all.length === 0 ? (
            <Empty title={t.policies.none} action={make}>
              <p>{t.policies.noneNext}</p>
            </Empty>
          ) : (
            <Policies policies={all} />
          )
        }
      </Loaded>
      {isMaking && <MakePolicy onClose={() => setMaking(false)} />}
    </Page>
  );
}

function Policies({ policies }: { policies: Policy[] }) {
  const { t } = useWords();
  const columns: Column<Policy>[] = [
    { key: 'title', title: t.name, show: (each) => each.title || each.id, by: (each) => each.title || each.id },
    { key: 'schedule', title: t.policies.schedule, show: (each) => <code>{each.schedule}</code>, isExtra: true },
    { key: 'next', title: t.policies.next, show: (each) => <Time at={each.next[0]?.due} />, by: (each) => each.next[0]?.due ?? '~' },
    { key: 'last', title: t.policies.last, show: (each) => <LastRun policy={each} />, isExtra: true },
    { key: 'volumes', title: t.pages.volumes, show: (each) => each.volumes.length, by: (each) => each.volumes.length, isNumber: true },
  ];
  return (
    <Table
      label={t.pages.policies}
      rows={policies}
      columns={columns}
      id={(each) => each.id}
      href={(each) => to('policies', each.id)}
    />
  );
}

const RESULTS: Record<string, Tone> = { succeeded: 'good', done: 'good', failed: 'critical' };

function LastRun({ policy }: { policy: Policy }) {
  const { t } = useWords();
  const run = policy.lastRun;
  return run ? (
    <span title={run.reason ?? ''}>
      <State tone={RESULTS[run.result ?? ''] ?? 'quiet'}>{run.result ? (t.results[run.result] ?? run.result) : t.tasks.states.running}</State> <Time at={run.at} />
    </span>
  ) : (
    <span className="hint">{t.policies.never}</span>
  );
}

const BUCKETS = ['hourly', 'daily', 'weekly', 'monthly', 'yearly', 'minKeep'] as const;

/** Every place where a clock shows something of its own; a browser without a list has what is typed. */
const ZONES = ['UTC', ...Intl.supportedValuesOf('timeZone').filter((zone) => zone !== 'UTC')];

export function PolicyPage({ id }: { id: string }) {
  const { t } = useWords();
  const policies = useResource<Policy[]>('/policies');
  return (
    <Page title={policies.data?.find((each) => each.id === id)?.title || id} within={{ title: t.pages.policies, href: '/policies' }}>
      <Loaded of={policies}>
        {(all) => {
          const policy = all.find((each) => each.id === id);
          return policy ? <Edited policy={policy} /> : <Empty title={t.policies.gone(id)} />;
        }}
      </Loaded>
    </Page>
  );
}

/** What is on the page: as the server has it, and over that what somebody has changed and not saved. */
interface Draft {
  schedule: string;
  zone: string;
  retention: Retention;
}

function Edited({ policy }: { policy: Policy }) {
  const { t } = useWords();
  const { may } = useSession();
  const [edited, setEdited] = useState<Partial<Draft>>({});
  const draft: Draft = { ...policy, ...edited, retention: { ...policy.retention, ...edited.retention } };
  const [isSaving, setSaving] = useState(false);
  const [running, setRunning] = useState(false);
  const isChanged =
    draft.schedule !== policy.schedule ||
    draft.zone !== policy.zone ||
    BUCKETS.some((bucket) => draft.retention[bucket] !== policy.retention[bucket]);
  const mayEdit = may('administrator');
  return (
    <>
      <Section
        title={t.policies.covers}
        actions={
          may('operator') && (
            <button type="button" onClick={() => setRunning(true)}>
              {t.policies.run}
            </button>
          )
        }
      >
        <Facts>
          <Fact name={t.pages.volumes}>
            {policy.volumes.length === 0 ? t.policies.coversNothing : <Tags of={policy.volumes} />}
          </Fact>
          <Fact name={t.policies.last}>
            <LastRun policy={policy} />
          </Fact>
          {policy.copies.length > 0 && (
            <Fact name={t.policies.copies}>
              <ul>
                {policy.copies.map((copy) => (
                  <li key={`${copy.system} ${copy.target}`}>
                    {t.policies.copiedTo(copy.system, [copy.target, copy.pool].filter(Boolean).join(' / '))}{' '}
                    {copy.upTo ? <Time at={copy.upTo} /> : <span className="hint">{t.policies.copiedNothing}</span>}
                  </li>
                ))}
              </ul>
            </Fact>
          )}
        </Facts>
      </Section>
      <Section title={t.policies.when}>
        <fieldset className="policy" disabled={!mayEdit}>
          <legend className="unseen">{t.policies.when}</legend>
          <Field label={t.policies.schedule} hint={t.policies.scheduleHint}>
            {(field, about) => (
              <input
                id={field}
                aria-describedby={about}
                value={draft.schedule}
                spellCheck={false}
                onChange={(event) => setEdited({ ...edited, schedule: event.target.value })}
              />
            )}
          </Field>
          <Field label={t.policies.zone}>
            {(field) => (
              <>
                <input
                  id={field}
                  value={draft.zone}
                  list="zones"
                  onChange={(event) => setEdited({ ...edited, zone: event.target.value })}
                />
                <datalist id="zones">
                  {ZONES.map((zone) => (
                    <option key={zone}>{zone}</option>
                  ))}
                </datalist>
              </>
            )}
          </Field>
          <div className="buckets">
            {BUCKETS.map((bucket) => (
              <Field key={bucket} label={t.policies.buckets[bucket]}>
                {(field) => (
                  <input
                    id={field}
                    type="number"
                    min={0}
                    value={draft.retention[bucket] ?? 0}
                    onChange={(event) =>
                      setEdited({
                        ...edited,
                        retention: { ...edited.retention, [bucket]: Math.max(0, Number(event.target.value)) },
                      })
                    }
                  />
                )}
              </Field>
            ))}
          </div>
        </fieldset>
        {isChanged && (
          <div className="actions">
            <button type="button" className="primary" onClick={() => setSaving(true)}>
              {t.save}
            </button>
            <button type="button" onClick={() => setEdited({})}>
              {t.policies.discard}
            </button>
          </div>
        )}
      </Section>
      <Preview draft={draft} />
      {isSaving && (
        <SavePolicy policy={policy} edited={edited} onSaved={() => setEdited({})} onClose={() => setSaving(false)} />
      )}
      {running && <RunPolicy policy={policy} onClose={() => setRunning(false)} />}
    </>
  );
}

const PREVIEW_DAYS = 35;

/** What would come of it: when it runs, and what is kept for how long. */
function Preview({ draft }: { draft: Draft }) {
  const { t, language } = useWords();
  const { schedule, zone } = draft;
  const retention = JSON.stringify(draft.retention);
  const [preview, setPreview] = useState<(PolicyPreview & { zone: string }) | null>(null);
  const [problem, setProblem] = useState<Error | null>(null);
  useEffect(() => {
    let isCurrent = true;
    const asking = window.setTimeout(() => {
      const wanted = { schedule, zone, retention: JSON.parse(retention) as Retention, days: PREVIEW_DAYS };
      change<PolicyPreview>('POST', '/policies/preview', wanted).then(
        (next) => {
          if (isCurrent) {
            setPreview({ ...next, zone });
            setProblem(null);
          }
        },
        (failure: Error) => {
          if (isCurrent) {
            setProblem(failure);
          }
        },
      );
    }, 250);
    return () => {
      isCurrent = false;
      window.clearTimeout(asking);
    };
  }, [schedule, zone, retention]);
  return (
    <>
      {problem && <Failure problem={problem} />}
      {!problem && !preview && <p className="loading">{t.loading}</p>}
      {preview && (
        <div className={problem ? 'two old' : 'two'}>
          <Section title={t.policies.nextTen} about={preview.zone}>
            <ol className="runs">
              {preview.next.map((run) => (
                <li key={run.scheduled}>
                  <time dateTime={run.scheduled}>{moment(run.scheduled, language, preview.zone)}</time>{' '}
                  <Time at={run.due} />
                </li>
              ))}
            </ol>
          </Section>
          <Section title={t.policies.calendar} about={t.policies.calendarAbout}>
            <Calendar preview={preview} zone={preview.zone} />
          </Section>
        </div>
      )}
    </>
  );
}

const NEWEST = /^newest of (\w+) /;

/** Why a snapshot is kept, in the reader's words if there are any. */
function because(reason: string, t: Words): string {
  return t.policies.newestOf[NEWEST.exec(reason)?.[1] ?? ''] ?? reason;
}

function Calendar({ preview, zone }: { preview: PolicyPreview; zone: string }) {
  const { t, language } = useWords();
  const [chosen, setChosen] = useState<string | null>(null);
  const days = calendarOf(preview);
  const first = days[0];
  // Weeks begin on Monday, as those of the retention do.
  const before = first ? (new Date(`${first.date}T12:00:00Z`).getUTCDay() + 6) % 7 : 0;
  const month = new Intl.DateTimeFormat(language, { month: 'short', day: 'numeric', timeZone: 'UTC' });
  const name = new Intl.DateTimeFormat(language, { weekday: 'short', timeZone: 'UTC' });
  const weekdays = Array.from({ length: 7 }, (_, day) => name.format(Date.UTC(2024, 0, 1 + day)));
  const kept = longestFirst(days.find((day) => day.date === chosen)?.kept ?? []);
  return (
    <>
      <div className="calendar">
        {weekdays.map((weekday) => (
          <span key={weekday} className="weekday" aria-hidden="true">
            {weekday}
          </span>
        ))}
        {Array.from({ length: before }, (_, place) => (
          <span key={`before-${String(place)}`} />
        ))}
        {days.map((day) => (
          <button
            key={day.date}
            type="button"
            className={`day ${howLong(day)}`}
            aria-pressed={day.date === chosen}
            onClick={() => setChosen(day.date === chosen ? null : day.date)}
          >
            {day === first || day.date.endsWith('-01') ? month.format(Date.parse(day.date)) : Number(day.date.slice(-2))}
            {day.kept.length > 0 && (
              <small>{day.longestDays === null && preview.truncatedAt ? '?' : t.policies.keptFor(day.longestDays)}</small>
            )}
            <span className="unseen"> {t.policies.keptOn(day.date, day.kept.length)}</span>
          </button>
        ))}
      </div>
      {preview.truncatedAt && <p>{t.policies.truncated(moment(preview.truncatedAt, language, zone))}</p>}
      <ul className="kept-of-day" aria-live="polite">
        {chosen && kept.length === 0 && <li>{t.policies.keptNothing}</li>}
        {kept.map((snapshot) => (
          <li key={snapshot.at}>
            <strong>{clock(snapshot.at, language, zone)}</strong>{' '}
            {snapshot.reasons.map((reason) => because(reason, t)).join(', ')}
            {snapshot.until && ` · ${t.policies.until(moment(snapshot.until, language, zone))}`}
          </li>
        ))}
      </ul>
    </>
  );
}

const A_WEEK = 7;
const A_MONTH = 31;

/** The longer it is kept, the stronger its colour. */
function howLong({ kept, longestDays }: CalendarDay): string {
  if (kept.length === 0) {
    return '';
  }
  return longestDays !== null && longestDays <= A_WEEK
    ? 'kept days'
    : longestDays !== null && longestDays <= A_MONTH
      ? 'kept weeks'
      : 'kept months';
}

interface SavePolicyProps {
  policy: Policy;
  edited: Partial<Draft>;
  onSaved: () => void;
  onClose: () => void;
}

/** Writes what was changed into the configuration, where the policy is kept and where its history is. */
function SavePolicy({ policy, edited, onSaved, onClose }: SavePolicyProps) {
  const { t } = useWords();
  const [comment, setComment] = useState('');
  return (
    <Dialog
      title={t.policies.saveTitle}
      action={t.save}
      onClose={onClose}
      onDo={async () => {
        const { withPolicy } = await import('../configuration.ts');
        const retention = Object.fromEntries(
          Object.entries(edited.retention ?? {}).map(([bucket, count]) => [bucket, count ?? 0]),
        );
        await edit(
          (text) => withPolicy(text, policy.id, { ...edited, retention }),
          comment || t.policies.saved(policy.id),
        );
        onSaved();
      }}
    >
      <p>{t.policies.saveAbout}</p>
      <Field label={t.comment}>
        {(field) => <input id={field} value={comment} onChange={(event) => setComment(event.target.value)} />}
      </Field>
    </Dialog>
  );
}

/** Changes the text of the configuration, unless somebody else changed it meanwhile. */
async function edit(how: (text: string) => string, comment: string): Promise<void> {
  const now = await ask<Configuration>('GET', '/configuration');
  await ask('PUT', '/configuration', { text: how(now.body.text), comment }, { ifMatch: now.etag });
  await refresh('/policies', '/configuration', '/retention', '/overview');
}

function MakePolicy({ onClose }: { onClose: () => void }) {
  const { t } = useWords();
  const [id, setId] = useState('');
  const [volumes, setVolumes] = useState('*');
  const [schedule, setSchedule] = useState('@daily');
  return (
    <Dialog
      title={t.policies.make}
      action={t.create}
      isReady={/^[a-z0-9][a-z0-9-]*$/.test(id) && volumes !== ''}
      onClose={onClose}
      onDo={async () => {
        const { withNewPolicy } = await import('../configuration.ts');
        await edit((text) => withNewPolicy(text, id, volumes, schedule), t.policies.saved(id));
      }}
    >
      <p>{t.policies.makeAbout}</p>
      <Field label={t.policies.id} hint={t.policies.idHint}>
        {(field, about) => (
          <input id={field} aria-describedby={about} value={id} required onChange={(event) => setId(event.target.value)} />
        )}
      </Field>
      <Field label={t.pages.volumes} hint={t.policies.volumesHint}>
        {(field, about) => (
          <input id={field} aria-describedby={about} value={volumes} required onChange={(event) => setVolumes(event.target.value)} />
        )}
      </Field>
      <Field label={t.policies.schedule} hint={t.policies.scheduleHint}>
        {(field, about) => (
          <input id={field} aria-describedby={about} value={schedule} required onChange={(event) => setSchedule(event.target.value)} />
        )}
      </Field>
    </Dialog>
  );
}

/** Shows first what a run would do, and then does it. */
function RunPolicy({ policy, onClose }: { policy: Policy; onClose: () => void }) {
  const { t } = useWords();
  const [lines, setLines] = useState<RunLine[] | null>(null);
  const [problem, setProblem] = useState<Error | null>(null);
  const run = `/policies/${encodeURIComponent(policy.id)}/run`;
  useEffect(() => {
    change<RunLine[]>('POST', `${run}?dryRun=true`).then(setLines, setProblem);
  }, [run]);
  return (
    <Dialog
      title={t.policies.runTitle(policy.title || policy.id)}
      action={t.policies.run}
      isReady={lines !== null}
      isWide
      onClose={onClose}
      onDo={async () => {
        await change('POST', `${run}?dryRun=false`);
        await refresh('/policies', '/snapshots', '/systems', '/retention', '/audit', '/overview');
      }}
    >
      <p>{t.policies.runAbout}</p>
      {problem && <Failure problem={problem} />}
      {lines === null && !problem && <p className="loading">{t.loading}</p>}
      {lines?.length === 0 && <p>{t.policies.runNothing}</p>}
      {lines && lines.length > 0 && (
        <ul className="preview">
          {lines.map((line) => (
            <li key={`${line.host} ${line.verb} ${line.object}`} className={line.result === 'failed' ? 'mistake' : ''}>
              <strong>{deed(line.verb, t)}</strong> {[line.host, line.object].filter(Boolean).join(' / ')}
              {line.reason && <p className="hint">{line.reason}</p>}
            </li>
          ))}
        </ul>
      )}
      <Command text={`lumeo policy run ${policy.id} --dry-run`} />
    </Dialog>
  );
}

