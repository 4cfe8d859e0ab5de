import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Policy, Repository, Retention } from '../api/model.ts';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Empty, Loaded, Section } from '../components/page.tsx';
import { Fact, Facts, State, Tags, Time } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import { useAddress, useStorage } from '../storage.ts';
import { useMessages } from '../messages/index.ts';
import { editPolicy } from './policy-warnings.tsx';

/** The state of backups on the overview and on a policy's page. Neither contacts a repository. */

type Destination = Policy['backups'][number];
type Covered = Pick<Destination['volumes'][number], 'system' | 'name' | 'backedUpAt'>;

const RULES = ['last', 'hourly', 'daily', 'weekly', 'monthly', 'quarterly', 'yearly'] as const;
const MAX_NAMES = 10;

export function BackupOverview() {
  const { t } = useMessages();
  const volumes = useStorage('volumes');
  const destinations = useResource<Policy[]>('/policies').data?.flatMap(({ backups }) => backups) ?? [];
  return (
    volumes.data?.length !== 0 && (
      <Section title={t.pages.backups} actions={<Link href="/backups">{t.backups.details}</Link>}>
        <Loaded of={volumes}>
          {(all) => (
            <Facts>
              <BackupFacts volumes={all} destinations={destinations} />
            </Facts>
          )}
        </Loaded>
      </Section>
    )
  );
}

export function PolicyBackups({ policy: { id, backups } }: { policy: Policy }) {
  const { t } = useMessages();
  const unused = (useResource<Repository[]>('/repositories').data ?? [])
    .filter(({ named, policies }) => named && !policies.includes(id))
    .map(({ name }) => name);
  const add = unused.length > 0 && (
    <Opener
      label={t.backups.start}
      dialog={(onClose) => <StartBackups policy={id} repositories={unused} onClose={onClose} />}
    />
  );
  return (
    <Section title={t.pages.backups} actions={add}>
      {backups.length === 0 && <Empty title={t.backups.none} about={t.backups.onlySnapshots} />}
      {backups.map((destination) => (
        <Facts key={destination.repository}>
          <Fact name={t.backups.repository}>
            <Link href={to('backups', destination.repository)}>{destination.repository}</Link>{' '}
            <Opener
              label={t.backups.stop}
              of={destination.repository}
              needs="administrator"
              dialog={(onClose) => <StopBackups policy={id} repository={destination.repository} onClose={onClose} />}
            />
          </Fact>
          <BackupFacts volumes={destination.volumes} destinations={[destination]} />
          <Fact name={t.backups.retention}>
            <ul>
              {RULES.filter((rule) => destination.retention[rule]).map((rule) => (
                <li key={rule}>{`${t.policies.buckets[rule]}${t.marks.colon}${destination.retention[rule]}`}</li>
              ))}
            </ul>
            <Opener
              label={t.backups.changeRetention}
              of={destination.repository}
              needs="administrator"
              dialog={(onClose) => <ChangeRetention policy={id} destination={destination} onClose={onClose} />}
            />
          </Fact>
        </Facts>
      ))}
    </Section>
  );
}

function BackupFacts({ volumes, destinations }: { volumes: Covered[]; destinations: Destination[] }) {
  const { t } = useMessages();
  const times = volumes.flatMap(({ backedUpAt }) => backedUpAt ?? []).toSorted();
  const missing = volumes.filter(({ backedUpAt }) => !backedUpAt);
  const late = destinations.flatMap((destination) => destination.volumes.filter(({ overdue }) => overdue));
  const failures = [
    ...new Set(
      destinations.flatMap(({ repository, problems }) =>
        problems.map((problem) => `${repository}${t.marks.colon}${problem}`),
      ),
    ),
  ];
  return (
    <>
      <Fact name={t.state}>
        {failures.length > 0 ? (
          <State tone="critical">{t.backups.failing}</State>
        ) : (
          <State tone={missing.length + late.length > 0 ? 'warning' : 'good'}>
            {t.backups.someBackedUp(times.length, volumes.length)}
          </State>
        )}
        {failures.map((failure) => (
          <p key={failure} lang="en">
            {failure}
          </p>
        ))}
      </Fact>
      <Fact name={t.volumes.lastBackup}>
        <Time at={times.at(-1)} />
      </Fact>
      <Names title={t.backups.notBackedUp} volumes={missing} />
      <Names title={t.backups.overdue} volumes={late} />
    </>
  );
}

function Names({ title, volumes }: { title: string; volumes: Covered[] }) {
  const address = useAddress();
  const names = [...new Set(volumes.map(({ system, name }) => address(system, name)))];
  return (
    names.length > 0 && (
      <Fact name={title}>
        <Tags of={names.slice(0, MAX_NAMES)} />
        {names.length > MAX_NAMES && `+${names.length - MAX_NAMES}`}
      </Fact>
    )
  );
}

async function save(
  policy: string,
  edit: { backups: string[]; backupRetention?: Partial<Retention> } | { stoppedBackups: string[] },
): Promise<void> {
  await editPolicy('PATCH', to('policies', policy), edit);
  await refresh('/policies', '/configuration', '/repositories');
}

function StartBackups({ policy, repositories, onClose }: Closing & { policy: string; repositories: string[] }) {
  const { t } = useMessages();
  const [chosen, setChosen] = useState(repositories[0] ?? '');
  return (
    <Dialog title={t.backups.start} action={t.save} onDo={() => save(policy, { backups: [chosen] })} onClose={onClose}>
      <Choice
        label={t.backups.backUpTo}
        value={chosen}
        onChange={setChosen}
        of={repositories.map((name) => [name, name])}
      />
    </Dialog>
  );
}

function StopBackups({ policy, repository, onClose }: Closing & { policy: string; repository: string }) {
  const { t } = useMessages();
  return (
    <Dialog
      title={t.changes.of(t.backups.stop, repository)}
      action={t.backups.stop}
      onDo={() => save(policy, { stoppedBackups: [repository] })}
      onClose={onClose}
    >
      <p>{t.backups.stopAbout}</p>
    </Dialog>
  );
}

function ChangeRetention({
  policy,
  destination: { repository, retention },
  onClose,
}: Closing & { policy: string; destination: Destination }) {
  const { t } = useMessages();
  const [typed, setTyped] = useState<Record<string, string>>({});
  const counts = Object.fromEntries(Object.entries(typed).map(([rule, text]) => [rule, Number(text)]));
  return (
    <Dialog
      title={t.changes.of(t.backups.changeRetention, repository)}
      action={t.save}
      isReady={Object.values(typed).every((text) => /^\d+$/.test(text))}
      onDo={() => save(policy, { backups: [repository], backupRetention: counts })}
      onClose={onClose}
    >
      <p>{t.backups.retentionAbout}</p>
      <div className="buckets">
        {RULES.map((rule) => (
          <TextField
            key={rule}
            label={t.policies.buckets[rule]}
            type="number"
            min={0}
            value={typed[rule] ?? String(retention[rule] ?? 0)}
            onChange={(text) => setTyped({ ...typed, [rule]: text })}
          />
        ))}
      </div>
    </Dialog>
  );
}
