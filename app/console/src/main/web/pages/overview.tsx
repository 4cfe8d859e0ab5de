import { useState } from 'react';
import { useResource } from '../api/live.ts';
import type { Forecast, Overview, System, User } from '../api/model.ts';
import { usePolled } from '../api/polled.ts';
import { count, day } from '../format.ts';
import { Opener } from '../components/dialog.tsx';
import { ForecastChart } from '../components/forecast.tsx';
import { Empty, Line, Loaded, Page, Section } from '../components/page.tsx';
import { SpaceSummary } from '../components/space.tsx';
import { Command, State, TONES } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import { find, pageOf, useAddress, useStorage, useSystemLabel } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { Alerts } from './alerts.tsx';
import { BackupOverview } from './backup-status.tsx';
import { GrowVolume, canGrow } from './changes.tsx';
import { Systems } from './hosts.tsx';
import { ExtendPool } from './pools.tsx';
import { NewUser } from './settings.tsx';
import { NewSnapshot, NewVolume } from './volumes.tsx';

/** The overview page: problems, worst first, then capacity and its forecast. */
export function OverviewPage() {
  const { t } = useMessages();
  const overview = usePolled<Overview>('/overview');
  const thresholds = useStorage('pools').data?.find((pool) => pool.thresholds)?.thresholds;
  return (
    <Page title={t.pages.overview}>
      <Loaded of={overview}>
        {(all) => (
          <>
            <Section title={all.problems.length > 0 ? t.overview.needs : t.overview.health}>
              <ProblemSummary overview={all} />
            </Section>
            <FirstSteps />
            <BackupOverview />
            <div className="two">
              <Section title={t.capacity}>
                <SpaceSummary space={all.space} thresholds={thresholds} />
              </Section>
              <Section title={t.overview.earliest}>
                {all.earliestFull ? (
                  <Earliest forecast={all.earliestFull} />
                ) : (
                  <Empty title={t.overview.noDate} about={t.overview.noDateAbout} />
                )}
              </Section>
            </div>
          </>
        )}
      </Loaded>
      <Section title={t.pages.hosts}>
        <Systems />
      </Section>
    </Page>
  );
}

/** The number of problems that can be read at a glance. */
const MANY = 6;

function ProblemSummary({ overview: { problems, status } }: { overview: Overview }) {
  const { t, language } = useMessages();
  const labelOf = useSystemLabel();
  const [isUnfolded, setUnfolded] = useState(false);
  const alerts = problems.flatMap(({ alert }) => alert ?? []);
  if (problems.length === 0) {
    return status === 'ok' ? (
      <p className="calm">
        <State tone="good">{t.overview.nothing}</State> {t.overview.nothingAbout}
      </p>
    ) : (
      <p className="calm">
        <State tone={status}>{t.severities[status]}</State> <Link href="/alerts">{t.overview.onlySilenced}</Link>
      </p>
    );
  }
  return (
    <>
      {alerts.length < problems.length && (
        <ol className="needs">
          {problems
            .filter(({ alert }) => alert === null)
            .map(({ severity, title, detail, system, command }) => (
              <li key={title} className={severity}>
                <State tone={TONES[severity]}>{t.severities[severity]}</State>
                <div>
                  <strong lang="en">{title}</strong>
                  <p lang="en">{detail}</p>
                  {command && <Command text={command} />}
                </div>
                <div className="where">
                  <Link href={to('hosts', system)}>{labelOf(system)}</Link>
                </div>
              </li>
            ))}
        </ol>
      )}
      <Alerts alerts={alerts.slice(0, isUnfolded ? undefined : MANY)} />
      {alerts.length > MANY && !isUnfolded && (
        <button type="button" className="plain" onClick={() => setUnfolded(true)}>
          {t.showAll(count(alerts.length, language))}
        </button>
      )}
    </>
  );
}

/** Shown until there is a volume, a snapshot and a user. */
function FirstSteps() {
  const { t } = useMessages();
  const { may } = useSession();
  const systems = useResource<System[]>('/systems').data?.filter(({ pools }) => pools > 0) ?? [];
  const users = useResource<User[]>(may('administrator') ? '/users' : null).data;
  const steps = [
    { ...t.firstSteps.volume, isDone: systems.some(({ volumes }) => volumes > 0), button: <NewVolume /> },
    { ...t.firstSteps.snapshot, isDone: systems.some(({ snapshots }) => snapshots > 0), button: <NewSnapshot /> },
    { ...t.firstSteps.user, isDone: users?.length !== 0, button: <NewUser isFirst /> },
  ];
  if (!may('operator') || systems.length === 0 || steps.every(({ isDone }) => isDone)) {
    return null;
  }
  return (
    <Section title={t.firstSteps.title}>
      <ol className="lines">
        {steps.map(({ title, about, isDone, button }) => (
          <Line key={title} title={title} about={about}>
            {isDone ? <State tone="good">{t.tasks.states.done}</State> : button}
          </Line>
        ))}
      </ol>
    </Section>
  );
}

/** Shows the resource that will fill up first, with a remedy button. */
function Earliest({ forecast }: { forecast: Forecast }) {
  const { t, language } = useMessages();
  const address = useAddress();
  const { system, uuid, target, fullAt, fullFrom, fullTo } = forecast;
  const pool = find(useStorage('pools', system).data, uuid);
  const volume = find(useStorage(target === 'snapshot-store' ? 'snapshots' : 'volumes', system).data, uuid);
  const range =
    fullFrom && fullTo ? t.overview.between(day(fullFrom, language), day(fullTo, language)) : t.overview.noRange;
  return (
    <>
      <p className="figure">
        {fullAt && day(fullAt, language)} <span>{address(system, forecast.object)}</span>
      </p>
      <p className="hint">
        {range} · {t.targets[target] ?? target}
      </p>
      <ForecastChart of={forecast} height={150} />
      <div className="actions">
        {pool && <ExtendPool pool={pool} isMetadata={target === 'metadata'} />}
        {volume && canGrow(volume) && (
          <Opener label={t.actions.grow} dialog={(onClose) => <GrowVolume volume={volume} onClose={onClose} />} />
        )}
        <Link href={volume ? pageOf(volume) : to('pools', system, uuid)}>{t.overview.whatFills}</Link>
      </div>
    </>
  );
}
