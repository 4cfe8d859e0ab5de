import type { ClusterNode, Scrub } from '../api/cluster.ts';
import type { Alert, Thresholds } from '../api/model.ts';
import { usePolled } from '../api/polled.ts';
import { change } from '../api/request.ts';
import { aboutNode } from '../cluster.ts';
import { bytes, count } from '../format.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Dialog, Opener } from '../components/dialog.tsx';
import { Loaded, Section } from '../components/page.tsx';
import { Fact, Facts, State, Status, Time, Usage } from '../components/widgets.tsx';
import { changed } from '../components/task.tsx';
import { useSession } from '../session.tsx';
import { statusOf } from '../status.ts';
import { at } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

interface Of {
  node: ClusterNode;
  /** The path of the node, relative to /api/v1. */
  path: string;
}

/** The inputs that determine a node's status. */
interface Judged {
  /** The cluster's firing alerts. */
  alerts: Alert[];
  /** The pool's thresholds. */
  thresholds: Thresholds | null;
}

/** Lists cluster nodes with their actions. */
export function Nodes({
  title,
  system,
  nodes,
  ...judged
}: Judged & { title: string; system: string; nodes: ClusterNode[] }) {
  const { t } = useMessages();
  return (
    <Section title={title}>
      {nodes.length === 0 && <p className="hint">{t.none}</p>}
      <ul className="lines nodes">
        {nodes.map((node) => (
          <NodeLine key={node.name} node={node} path={at(system, 'nodes', node.name)} {...judged} />
        ))}
      </ul>
    </Section>
  );
}

function NodeLine({ node, path, alerts, thresholds }: Of & Judged) {
  const { t, language } = useMessages();
  const { name, state, mode, space } = node;
  const isAway = mode === 'maintenance' || mode === 'decommissioning';
  const status = statusOf(aboutNode(alerts, name));
  const calm = status === 'ok' ? 'quiet' : status;
  return (
    <li aria-label={name}>
      {state === 'up' && status !== 'ok' ? (
        <Status of={{ status }} />
      ) : (
        <State tone={state === 'up' ? 'good' : state === 'unknown' || mode === 'maintenance' ? calm : 'critical'}>
          {t.cluster.states[state]}
        </State>
      )}
      <div>
        <strong>{name}</strong> {node.leader && <span className="tag">{t.cluster.leader}</span>}
        {isAway && <span className="tag">{t.cluster.modes[mode]}</span>}
        {node.throttled && <span className="tag">{t.io.throttled}</span>}
        <p>{node.address}</p>
        {node.s3 && <p>{`S3${t.marks.colon}${node.s3}`}</p>}
        {mode === 'maintenance' && state === 'up' && <p>{node.safeToStop ? t.cluster.safe : t.cluster.unsafe}</p>}
        {mode === 'decommissioning' && <p>{t.cluster.remaining(count(node.remainingExtents ?? 0, language))}</p>}
      </div>
      {space && (
        <div>
          <Usage label={name} used={space.allocatedBytes} whole={space.validBytes} thresholds={thresholds} />
          <p>{t.cluster.allocatedOf(bytes(space.allocatedBytes), bytes(space.validBytes))}</p>
          {node.asyncWal && <p className="error">{t.cluster.asyncWal}</p>}
          {node.disks.map((disk) => (
            <p key={disk.name} className={disk.failure === null ? undefined : 'error'}>
              {disk.failure === null
                ? t.cluster.disk(disk.name, bytes(disk.usedBytes), bytes(disk.capacityBytes))
                : t.cluster.failedDisk(disk.name, disk.failure)}
              {node.performanceTier && (
                <>
                  {' '}
                  <span className="tag">{disk.performance ? t.tiers.title : t.tiers.capacity}</span>
                </>
              )}
            </p>
          ))}
        </div>
      )}
      <NodeActions node={node} path={path} />
    </li>
  );
}

function NodeActions({ node, path }: Of) {
  const { t } = useMessages();
  const { name, role, state, mode } = node;
  const post = (verb: string) => (): Promise<void> => change('POST', `${path}/${verb}`).then(changed);
  const asking =
    (label: string, about: string, onDo: () => Promise<void>, confirm?: string) => (onClose: () => void) => (
      <Dialog title={t.changes.of(label, name)} action={label} confirm={confirm} onDo={onDo} onClose={onClose}>
        <p>{about}</p>
      </Dialog>
    );
  const remove = (): Promise<void> => change('DELETE', path).then(changed);
  return (
    <footer className="actions">
      {useSession().may('operator') && mode !== null && (
        <Action
          label={mode === 'in-service' ? t.cluster.maintenance : t.cluster.resume}
          of={name}
          onDo={post(mode === 'in-service' ? 'maintenance' : 'resume')}
        />
      )}
      {role === 'datanode' && state === 'up' && (
        <Opener
          label={t.cluster.scrub}
          of={name}
          dialog={(onClose) => <Scrubbing node={node} path={`${path}/scrub`} onClose={onClose} />}
        />
      )}
      {role === 'datanode' && mode !== 'decommissioning' && (
        <Opener
          label={t.cluster.decommission}
          of={name}
          needs="administrator"
          dialog={asking(t.cluster.decommission, t.cluster.decommissionAbout, post('decommission'))}
        />
      )}
      {/* A running node would rejoin. */}
      {state === 'down' && (
        <Opener
          label={t.cluster.remove}
          of={name}
          style="dangerous"
          needs="administrator"
          dialog={asking(
            t.cluster.remove,
            t.cluster.removeAbout[role === 'master' || role === 'datanode' ? role : 'gateway'],
            remove,
            name,
          )}
        />
      )}
    </footer>
  );
}

function Scrubbing({ node, path, onClose }: Of & Closing) {
  const { t, language } = useMessages();
  const scrub = usePolled<Scrub>(path);
  const isRunning = scrub.data?.running;
  return (
    <Dialog
      title={t.changes.of(t.cluster.scrub, node.name)}
      action={isRunning ? t.cluster.stopScrub : t.cluster.scrub}
      isReady={isRunning !== undefined}
      onDo={() => change(isRunning ? 'DELETE' : 'POST', path)}
      onClose={onClose}
    >
      <p>{t.cluster.scrubAbout}</p>
      <Loaded of={scrub}>
        {({ checkedBytes, damagedBlocks, lastFinished }) => (
          <Facts>
            <Fact name={t.cluster.checked}>{bytes(checkedBytes)}</Fact>
            <Fact name={t.cluster.damagedBlocks}>{count(damagedBlocks, language)}</Fact>
            <Fact name={t.cluster.lastScrub}>
              <Time at={lastFinished} />
            </Fact>
          </Facts>
        )}
      </Loaded>
    </Dialog>
  );
}
