import { useState } from 'react';
import { adviceOf, withLocalTimes } from '../alert-text.ts';
import { refresh, useResource } from '../api/live.ts';
import type { Alert, Remedy, RemedyStep, Silence } from '../api/model.ts';
import { change } from '../api/request.ts';
import { bytes } from '../format.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Line, Lines, Loaded, Page, Section } from '../components/page.tsx';
import { PlanDialog } from '../components/plan-dialog.tsx';
import { Command, State, TONES, Time } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import { find, useStorage, useSystemLabel } from '../storage.ts';
import { titleOf, translate } from '../server-text.ts';
import { useMessages } from '../messages/index.ts';
import { Channels } from './channels.tsx';

const RANK = { critical: 0, warning: 1, info: 2 };

export function AlertsPage() {
  const { t } = useMessages();
  const alerts = useResource<Alert[]>('/alerts');
  const silences = useResource<Silence[]>('/silences');
  return (
    <Page title={t.pages.alerts} about={t.alerts.about}>
      <Loaded of={alerts}>
        {(all) => {
          const now = all
            .filter((alert) => !isOver(alert))
            .toSorted((a, b) => RANK[a.severity] - RANK[b.severity] || b.since.localeCompare(a.since));
          const before = all.filter(isOver);
          return (
            <>
              {now.length === 0 ? (
                <p className="calm">
                  <State tone="good">{t.alerts.none}</State> {t.alerts.noneAbout}
                </p>
              ) : (
                <Alerts alerts={now} />
              )}
              {before.length > 0 && (
                <Section title={t.alerts.past}>
                  <Alerts alerts={before} />
                </Section>
              )}
            </>
          );
        }}
      </Loaded>
      <Section title={t.alerts.silences} about={t.alerts.silencesAbout}>
        <Lines of={silences} empty={<p className="hint">{t.alerts.noSilences}</p>}>
          {(silence) => <SilenceLine key={silence.id} silence={silence} />}
        </Lines>
      </Section>
      <Channels />
    </Page>
  );
}

/** The alerts whose condition holds now, pending ones included, and the notes. */
export function useActiveAlerts(): Alert[] {
  return (
    useResource<Alert[]>('/alerts').data?.filter(
      ({ state, severity, status }) => status !== 'ok' || (severity === 'info' && state === 'firing'),
    ) ?? []
  );
}

/** The alerts of one system, or of one of its pools or volumes. */
export function AlertsOf({ system, subject }: { system: string; subject?: string }) {
  const alerts = useActiveAlerts().filter(
    (alert) => alert.system === system && (subject ?? alert.subject) === alert.subject,
  );
  return alerts.length > 0 && <Alerts alerts={alerts} />;
}

export function Alerts({ alerts }: { alerts: Alert[] }) {
  return (
    <ol className="needs">
      {alerts.map((alert) => (
        <AlertItem key={alert.id} alert={alert} />
      ))}
    </ol>
  );
}

/** An alert keeps firing for some minutes after its condition has ended, so that it does not flap. */
function isOver({ state, severity, status }: Alert): boolean {
  return state === 'resolved' || (state === 'firing' && severity !== 'info' && status === 'ok');
}

function AlertItem({ alert }: { alert: Alert }) {
  const { t, language } = useMessages();
  const labelOf = useSystemLabel();
  const title = titleOf(alert.problem, language);
  const meaning = translate('problems', `${alert.problem.code}.meaning`, language);
  const isPast = isOver(alert);
  const remarks = [
    isPast ? t.alerts.states.resolved : alert.state !== 'firing' && t.alerts.states[alert.state],
    alert.silencedBy && t.alerts.silenced,
  ].filter(Boolean);
  return (
    <li className={alert.silencedBy ? 'silenced' : alert.severity} data-alert={alert.id}>
      <State tone={isPast ? 'quiet' : TONES[alert.severity]}>{t.severities[alert.severity]}</State>
      <div>
        <strong>{title}</strong>
        {remarks.length > 0 && ` · ${remarks.join(' · ')}`}
        <p>{meaning ?? withLocalTimes(alert.detail, language)}</p>
        {meaning && alert.problem.detail && <p lang="en">{withLocalTimes(alert.problem.detail, language)}</p>}
        {!isPast && (
          <ul className="steps">
            {alert.remedies.map((remedy, place) => (
              // A size that changes must not close the dialog.
              <RemedyItem
                key={`${remedy.change} ${remedy.volume}`}
                alert={alert}
                remedy={remedy}
                isBest={place === 0}
              />
            ))}
            {adviceOf(alert).map((step) => (
              <Step key={step.text} {...step} />
            ))}
          </ul>
        )}
      </div>
      <div className="where">
        {alert.system && <Link href={to('hosts', alert.system)}>{labelOf(alert.system)}</Link>}
        <Time at={alert.since} />
        {!isPast && !alert.silencedBy && (
          <Opener
            label={t.alerts.silence}
            of={title}
            dialog={(onClose) => <SilenceAlert alert={alert} onClose={onClose} />}
          />
        )}
      </div>
    </li>
  );
}

function RemedyItem({ alert, remedy, isBest }: { alert: Alert; remedy: Remedy; isBest: boolean }) {
  const { t } = useMessages();
  const labelOf = useSystemLabel();
  const uuid = remedy.volume ?? '';
  const volume = find(useStorage('volumes', alert.system).data, uuid);
  const snapshot = find(useStorage('snapshots', alert.system).data, uuid);
  const trashed = find(useStorage('trash', alert.system).data, uuid);
  const name =
    remedy.policy ??
    (remedy.volume === null
      ? alert.object || labelOf(alert.system)
      : ((volume ?? snapshot)?.name ?? trashed?.originalName ?? '…'));
  const action = t.actions[remedy.action];
  const size = bytes(remedy.sizeBytes);
  const label = remedy.sizeBytes === null ? t.changes.of(action, name) : t.alerts.toSize(action, size);
  const isDelete = remedy.action === 'delete';
  return (
    <li className="remedy">
      <Opener
        label={label}
        style={isDelete ? 'dangerous' : isBest ? 'primary' : undefined}
        dialog={(onClose) => (
          <PlanDialog
            title={t.changes.of(action, name)}
            action={action}
            wish={{ method: 'POST', path: to('alerts', alert.id, 'remedies', remedy.id) }}
            confirm={isDelete ? name : undefined}
            isLong
            onClose={onClose}
          />
        )}
      />
      <Command text={remedy.command} />
    </li>
  );
}

/** A manual remedy step: a sentence, a command or both. */
function Step({ text, command }: RemedyStep) {
  const endsWithCommand = command !== '' && text.endsWith(command);
  return (
    <li lang="en">
      {endsWithCommand ? text.slice(0, -command.length) : text}
      {endsWithCommand && <Command text={command} />}
    </li>
  );
}

const HOURS = [1, 4, 24, 72, 168];

function SilenceAlert({ alert, onClose }: Closing & { alert: Alert }) {
  const { t, language } = useMessages();
  const [hours, setHours] = useState(4);
  const [comment, setComment] = useState('');
  return (
    <Dialog
      title={t.alerts.silence}
      action={t.alerts.silence}
      isReady={comment.trim() !== ''}
      onClose={onClose}
      onDo={async () => {
        const until = new Date(Date.now() + hours * 3_600_000).toISOString();
        await change('POST', '/silences', { alert: alert.id, matchers: [], until, comment });
        await refresh('/alerts', '/silences', '/overview');
      }}
    >
      <p>
        <strong>{titleOf(alert.problem, language)}</strong>
      </p>
      <p>{t.alerts.silenceAbout}</p>
      <Choice
        label={t.alerts.howLong}
        value={hours}
        onChange={setHours}
        of={HOURS.map((each) => [each, each < 48 ? t.hours(each) : t.days(each / 24)])}
      />
      <TextField label={t.alerts.why} value={comment} onChange={setComment} />
    </Dialog>
  );
}

function SilenceLine({ silence }: { silence: Silence }) {
  const { t } = useMessages();
  const { may } = useSession();
  const end = (): Promise<void> =>
    change('DELETE', to('silences', silence.id)).then(() => refresh('/alerts', '/silences', '/overview'));
  return (
    <Line title={silence.comment} about={`${silence.matchers.join(t.marks.list)} · ${silence.author}`}>
      <span>
        {t.alerts.until} <Time at={silence.until} />
      </span>
      {may('operator') && !silence.isConfigured && <Action label={t.alerts.end} of={silence.comment} onDo={end} />}
    </Line>
  );
}
