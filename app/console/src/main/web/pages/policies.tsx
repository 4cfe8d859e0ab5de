import { useState } from 'react';
import { usePreview } from '../api/preview.ts';
import { refresh, useResource } from '../api/live.ts';
import type { Alert, Policy, PolicyPreview, Repository, Retention, System, Volume } from '../api/model.ts';
import { change } from '../api/request.ts';
import type { CalendarDay } from '../calendar.ts';
import { calendarOf, longestFirst } from '../calendar.ts';
import { clock, moment } from '../format.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Empty, Failure, Loaded, Page, Section } from '../components/page.tsx';
import { PlanDialog } from '../components/plan-dialog.tsx';
import type { Tone } from '../components/widgets.tsx';
import { Fact, Facts, State, Status, Tags, Time } from '../components/widgets.tsx';
import type { Column } from '../components/table.tsx';
import { Table } from '../components/table.tsx';
import { go, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import { statusOf } from '../status.ts';
import type { Located } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { Alerts, useActiveAlerts } from './alerts.tsx';
import { PolicyBackups } from './backup-status.tsx';
import { useAddress, useSystemLabel } from '../storage.ts';
import { localized } from '../server-text.ts';
import { PolicyWarnings, editPolicy } from './policy-warnings.tsx';

export function PoliciesPage() {
  const { t } = useMessages();
  const policies = useResource<Policy[]>('/policies');
  const make = (
    <Opener label={t.policies.create} style="primary" dialog={(onClose) => <CreatePolicy onClose={onClose} />} />
  );
  return (
    <Page title={t.pages.policies} about={t.policies.about} actions={make}>
      <Loaded of={policies} empty={<Empty title={t.policies.none} about={t.policies.noneNext} action={make} />}>
        {(all) => <Policies policies={all} />}
      </Loaded>
    </Page>
  );
}

function Policies({ policies }: { policies: Policy[] }) {
  const { t } = useMessages();
  const columns: Column<Policy>[] = [
    { key: 'state', title: t.state, show: (each) => <PolicyStatus policy={each} /> },
    { key: 'name', title: t.name, show: (each) => each.title || each.id, by: (each) => each.title || each.id },
    {
      key: 'schedule',
      title: t.policies.howOften,
      show: (each) => t.policies.periods[each.schedule] ?? <code>{each.schedule}</code>,
      isExtra: true,
    },
    {
      key: 'next',
      title: t.policies.next,
      show: (each) => <Time at={each.enabled ? each.next[0]?.due : null} />,
      by: (each) => each.next[0]?.due ?? '~',
    },
    { key: 'last', title: t.policies.last, show: (each) => <LastRun policy={each} />, isExtra: true },
    {
      key: 'volumes',
      title: t.pages.volumes,
      show: (each) => each.volumes.length,
      by: (each) => each.volumes.length,
      isNumber: true,
    },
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

function useAlertsOf({ id }: Policy): Alert[] {
  return useActiveAlerts().filter(({ labels }) => labels['policy'] === id);
}

/** Shows the severity of the policy's worst alert. */
function PolicyStatus({ policy }: { policy: Policy }) {
  const { t } = useMessages();
  const status = statusOf(useAlertsOf(policy));
  if (policy.enabled && status === 'ok' && policy.volumes.length === 0) {
    return <State tone="warning">{t.policies.matchesNothing}</State>;
  }
  return policy.enabled ? (
    <Status of={{ status }} />
  ) : (
    <State tone={status === 'critical' ? status : 'warning'}>{t.policies.paused}</State>
  );
}

const RESULTS: Record<string, Tone> = { succeeded: 'good', done: 'good', failed: 'critical' };

function LastRun({ policy }: { policy: Policy }) {
  const { t } = useMessages();
  const run = policy.lastRun;
  return run ? (
    <span title={run.reason ?? ''}>
      <State tone={RESULTS[run.result ?? ''] ?? 'quiet'}>
        {run.result ? (t.results[run.result] ?? run.result) : t.tasks.states.running}
      </State>{' '}
      <Time at={run.at} />
    </span>
  ) : (
    <span className="hint">{t.policies.never}</span>
  );
}

const BUCKETS = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'yearly', 'minKeep', 'deletedVolumeDays'] as const;

/** The known time zones. If the browser has no list, the user can still type one. */
const ZONES = ['UTC', ...Intl.supportedValuesOf('timeZone').filter((zone) => zone !== 'UTC')];

export function PolicyPage({ id }: { id: string }) {
  const { t } = useMessages();
  const policies = useResource<Policy[]>('/policies');
  const policy = policies.data?.find((each) => each.id === id);
  return (
    <Page
      title={policy?.title || id}
      within={{ title: t.pages.policies, href: '/policies' }}
      about={policy && <PolicyStatus policy={policy} />}
      actions={policy && <Actions policy={policy} />}
    >
      <Loaded of={policies}>{() => (policy ? <Edited policy={policy} /> : <Empty title={t.gone} />)}</Loaded>
    </Page>
  );
}

async function write(method: 'POST' | 'PATCH' | 'DELETE', path: string, body?: unknown): Promise<void> {
  await change(method, path, body);
  await refresh('/policies', '/configuration', '/overview');
}

function Actions({ policy }: { policy: Policy }) {
  const { t } = useMessages();
  const name = policy.title || policy.id;
  const path = to('policies', policy.id);
  const asking = (action: string, about: string, onDo: () => Promise<void>) => (onClose: () => void) => (
    <Dialog title={t.changes.of(action, name)} action={action} onDo={onDo} onClose={onClose}>
      <p>{about}</p>
    </Dialog>
  );
  const [turn, turnAbout] = policy.enabled
    ? [t.policies.pause, t.policies.pauseAbout]
    : [t.policies.resume, t.policies.resumeAbout];
  const remove = async (): Promise<void> => {
    await write('DELETE', path);
    go('/policies', 'replace');
  };
  return (
    <>
      <Opener
        label={t.policies.run}
        dialog={(onClose) => (
          <PlanDialog
            title={t.changes.of(t.actions.run, name)}
            action={t.policies.run}
            wish={{ method: 'POST', path: `${path}/run` }}
            onClose={onClose}
          />
        )}
      />
      {/* The key closes an open dialog if another user toggles the policy, which would otherwise invert the action. */}
      <Opener
        key={turn}
        label={turn}
        dialog={asking(turn, turnAbout, () => write('PATCH', path, { paused: policy.enabled }))}
      />
      <Opener
        label={t.policies.remove}
        style="dangerous"
        dialog={asking(t.policies.remove, t.policies.removeAbout, remove)}
      />
    </>
  );
}

type ClassicSettings = Pick<Policy, 'perOrigin' | 'onOriginGrowth'>;

/** The settings that only the classic snapshots of LVM have. */
function ClassicFields({
  value,
  onChange,
}: {
  value: ClassicSettings;
  onChange: (changed: Partial<ClassicSettings>) => void;
}) {
  const { t } = useMessages();
  const { classic } = t.policies;
  return (
    <>
      <TextField
        label={classic.perOrigin}
        hint={classic.perOriginHint}
        type="number"
        min={1}
        value={String(value.perOrigin)}
        onChange={(count) => onChange({ perOrigin: Number(count) })}
      />
      <Choice<string>
        label={classic.onOriginGrowth}
        hint={classic.onOriginGrowthHint}
        value={value.onOriginGrowth ?? ''}
        onChange={(chosen) => onChange({ onOriginGrowth: chosen === 'delete' ? 'delete' : 'keep' })}
        of={[
          ['delete', classic.delete],
          ['keep', classic.keep],
        ]}
      />
    </>
  );
}

/** The form state: the server's values overlaid with unsaved edits. */
interface Draft extends ClassicSettings {
  schedule: string;
  zone: string;
  retention: Retention;
}

function Edited({ policy }: { policy: Policy }) {
  const { t } = useMessages();
  const address = useAddress();
  const labelOf = useSystemLabel();
  const { may } = useSession();
  const [edited, setEdited] = useState<Partial<Draft>>({});
  const draft: Draft = { ...policy, ...edited, retention: { ...policy.retention, ...edited.retention } };
  const alerts = useAlertsOf(policy);
  const [discarded, setDiscarded] = useState(0);
  const isChanged =
    draft.schedule !== policy.schedule ||
    draft.zone !== policy.zone ||
    draft.perOrigin !== policy.perOrigin ||
    draft.onOriginGrowth !== policy.onOriginGrowth ||
    BUCKETS.some((bucket) => draft.retention[bucket] !== policy.retention[bucket]);
  const discard = (): void => {
    setEdited({});
    setDiscarded(discarded + 1);
  };
  return (
    <>
      <PolicyWarnings policy={policy.id} />
      {alerts.length > 0 && <Alerts alerts={alerts} />}
      <Section title={t.policies.covers}>
        <Facts>
          <Fact name={t.pages.volumes}>
            {policy.volumes.length === 0 ? (
              t.policies.coversNothing
            ) : (
              <Tags of={policy.selected.map(({ system, name }) => address(system, name))} />
            )}
          </Fact>
          <Fact name={t.policies.last}>
            <LastRun policy={policy} />
          </Fact>
          {policy.classicSnapshots && (
            <Fact name={t.policies.classic.title}>
              {t.policies.classic.cost(
                policy.classicSnapshots.volumes.join(t.marks.list),
                policy.classicSnapshots.kept,
                policy.classicSnapshots.writes,
              )}
            </Fact>
          )}
          {policy.copies.length > 0 && (
            <Fact name={t.policies.copies}>
              <ul>
                {policy.copies.map((copy) => (
                  <li key={`${copy.system} ${copy.target}`}>
                    {t.policies.copiedTo(
                      labelOf(copy.system),
                      [labelOf(copy.target), copy.pool].filter(Boolean).join(' / '),
                    )}{' '}
                    {copy.upTo ? <Time at={copy.upTo} /> : <span className="hint">{t.policies.copiedNothing}</span>}
                  </li>
                ))}
              </ul>
            </Fact>
          )}
        </Facts>
      </Section>
      <PolicyBackups policy={policy} />
      <Section title={t.policies.when}>
        <fieldset className="policy" disabled={!may('operator')}>
          <legend className="unseen">{t.policies.when}</legend>
          <ScheduleField
            key={discarded}
            value={draft.schedule}
            onChange={(schedule) => setEdited({ ...edited, schedule })}
          />
          {/* The zone decides which backups count as a day's, so it is part of their retention. */}
          <TextField
            label={t.policies.zone}
            readOnly={policy.backups.length > 0 && !may('administrator')}
            list="zones"
            value={draft.zone}
            onChange={(zone) => setEdited({ ...edited, zone })}
          />
          <datalist id="zones">
            {ZONES.map((zone) => (
              <option key={zone}>{zone}</option>
            ))}
          </datalist>
          <div className="buckets">
            {BUCKETS.map((bucket) => (
              <TextField
                key={bucket}
                label={t.policies.buckets[bucket]}
                type="number"
                min={0}
                value={String(draft.retention[bucket] ?? 0)}
                onChange={(kept) =>
                  setEdited({ ...edited, retention: { ...edited.retention, [bucket]: Math.max(0, Number(kept)) } })
                }
              />
            ))}
          </div>
          {policy.classicSnapshots && (
            <ClassicFields value={draft} onChange={(changed) => setEdited({ ...edited, ...changed })} />
          )}
        </fieldset>
        {isChanged && (
          <div className="actions">
            <Action
              label={t.save}
              style="primary"
              onDo={() => write('PATCH', to('policies', policy.id), edited).then(discard)}
            />
            <button type="button" onClick={discard}>
              {t.policies.discard}
            </button>
          </div>
        )}
      </Section>
      <Preview draft={draft} />
    </>
  );
}

const PREVIEW_DAYS = 35;

/** Previews the run times and the retention of a draft. */
function Preview({ draft: { schedule, zone, retention } }: { draft: Draft }) {
  const { t, language } = useMessages();
  const { answer, asked, problem } = usePreview<PolicyPreview>('POST', '/policies/preview', {
    schedule,
    zone,
    retention,
    days: PREVIEW_DAYS,
  });
  // Do not use the zone being typed, which may be incomplete.
  const preview = answer && { ...answer, zone: (asked as Draft).zone };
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

function Calendar({ preview, zone }: { preview: PolicyPreview; zone: string }) {
  const { t, language } = useMessages();
  const [chosen, setChosen] = useState<string | null>(null);
  const days = calendarOf(preview);
  const first = days[0];
  // Weeks start on Monday, as in retention rules.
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
            {day === first || day.date.endsWith('-01')
              ? month.format(Date.parse(day.date))
              : Number(day.date.slice(-2))}
            {day.kept.length > 0 && (
              <small>
                {day.longestDays === null && preview.truncatedAt ? '?' : t.policies.keptFor(day.longestDays)}
              </small>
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
            {snapshot.messages.map((message) => localized(message, language).text).join(t.marks.list)}
            {snapshot.until && ` · ${t.policies.until(moment(snapshot.until, language, zone))}`}
          </li>
        ))}
      </ul>
    </>
  );
}

const A_WEEK = 7;
const A_MONTH = 31;

/** Longer retention gets a stronger color. */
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

/** Offers hourly, daily and weekly presets, with cron as an advanced option. */
function ScheduleField({ value, onChange }: { value: string; onChange: (schedule: string) => void }) {
  const { t } = useMessages();
  const [wantsCron, setWantsCron] = useState(false);
  const isCron = wantsCron || !(value in t.policies.periods);
  const choose = (period: string): void => {
    setWantsCron(period === '');
    onChange(period || '0 3 * * *');
  };
  return (
    <div className="field">
      <Choice
        label={t.policies.howOften}
        value={isCron ? '' : value}
        onChange={choose}
        of={[...Object.entries(t.policies.periods), ['', t.policies.other]]}
      />
      {isCron && <TextField label={t.policies.cron} hint={t.policies.cronHint} value={value} onChange={onChange} />}
    </div>
  );
}

/** The default retention: hourly snapshots for a day, daily for a week, weekly for a month. */
const USUALLY_KEPT: Record<string, string> = { '@hourly': '24', '@daily': '7', '@weekly': '4' };

const DEFAULT_CLASSIC: ClassicSettings = { perOrigin: 7, onOriginGrowth: null };

/** @param volume the policy's volume; if omitted, the dialog asks for one */
export function CreatePolicy({ volume, onClose }: Closing & { volume?: Located<Volume> }) {
  const { t } = useMessages();
  const systems = useResource<System[]>('/systems').data ?? [];
  const [chosen, setSystem] = useState(volume?.system);
  const [pattern, setPattern] = useState(volume?.uuid ?? '*');
  const [schedule, setSchedule] = useState('@hourly');
  const [typed, setKeep] = useState<string | null>(null);
  const repositories = useResource<Repository[]>('/repositories').data?.filter(({ named }) => named) ?? [];
  const [backup, setBackup] = useState('');
  const [classic, setClassic] = useState<Partial<ClassicSettings>>({});
  const system = chosen ?? systems[0]?.name ?? '';
  const keep = typed ?? USUALLY_KEPT[schedule] ?? '7';
  const make = async (): Promise<void> => {
    const { id } = await editPolicy('POST', '/policies', {
      system,
      volumes: [pattern],
      schedule,
      keep: Number(keep),
      backups: backup === '' ? [] : [backup],
      ...classic,
    });
    await refresh('/policies');
    go(to('policies', id));
  };
  return (
    <Dialog
      title={volume ? t.policies.createFor(volume.name) : t.policies.create}
      action={t.create}
      isReady={pattern !== '' && /^[1-9]\d*$/.test(keep)}
      onClose={onClose}
      onDo={make}
    >
      {!volume && systems.length > 1 && (
        <Choice
          label={t.hosts.one}
          value={system}
          onChange={setSystem}
          of={systems.map(({ name, address }) => [name, address])}
        />
      )}
      {!volume && (
        <TextField label={t.pages.volumes} hint={t.policies.volumesHint} value={pattern} onChange={setPattern} />
      )}
      <ScheduleField value={schedule} onChange={setSchedule} />
      <TextField label={t.policies.buckets.last} hint={t.policies.keepHint} value={keep} onChange={setKeep} />
      {repositories.length > 0 && (
        <Choice
          label={t.backups.backUpTo}
          value={backup}
          onChange={setBackup}
          of={[['', t.none], ...repositories.map(({ name }): [string, string] => [name, name])]}
        />
      )}
      {(!volume || volume.capabilities.includes('classic-snapshot')) && (
        <details open={volume !== undefined}>
          <summary>{t.policies.classic.title}</summary>
          <ClassicFields
            value={{ ...DEFAULT_CLASSIC, ...classic }}
            onChange={(changed) => setClassic({ ...classic, ...changed })}
          />
        </details>
      )}
    </Dialog>
  );
}
