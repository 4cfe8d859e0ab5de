import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Growth, GrowthRule, Volume } from '../api/model.ts';
import { change } from '../api/request.ts';
import { bytes, parseBytes } from '../format.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Section } from '../components/page.tsx';
import { Fact, Facts, Filled } from '../components/widgets.tsx';
import { to } from '../router.tsx';
import { useSession } from '../session.tsx';
import type { Located } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

const reload = (): Promise<void> => refresh('/growth', '/configuration');

/** Shows a volume's mounts, their usage and state, and its growth rule. */
export function FileSystemSection({ volume }: { volume: Located<Volume> }) {
  const { t } = useMessages();
  const { may } = useSession();
  const { fileSystemUsedBytes: used, fileSystemSizeBytes: whole, mountState } = volume;
  const rules = useResource<GrowthRule[]>('/growth-rules').data ?? [];
  const applied = useResource<Growth[]>('/growth').data?.find(({ uuid }) => uuid === volume.uuid);
  const isOwn = (each: GrowthRule): boolean =>
    each.system === volume.system && [volume.name, volume.path, applied?.object].includes(each.volume);
  const rule = rules.find(({ name }) => name === applied?.rule) ?? rules.find(isOwn);
  return (
    (mountState !== 'unmounted' || rule) && (
      <Section title={t.volumes.fileSystem}>
        {used !== null && whole !== null && (
          <Filled title={volume.fileSystem ?? ''} used={used} whole={whole} thresholds={volume.thresholds} />
        )}
        <Facts>
          <Fact name={t.mounts.mountedOn}>{volume.mountPoints.join(t.marks.list) || t.none}</Fact>
          <Fact name={t.state}>
            {[t.mounts.states[mountState], volume.mountProblem].filter(Boolean).join(t.marks.colon)}
          </Fact>
          {!volume.isSnapshot && (
            <Fact name={t.mounts.growth}>
              {rule
                ? t.mounts.rule(
                    rule.step,
                    rule.threshold,
                    rule.maximumBytes === null ? t.none : bytes(rule.maximumBytes),
                  )
                : t.none}
            </Fact>
          )}
        </Facts>
        <div className="actions">
          {mountState === 'read-write' && !volume.isSnapshot && (
            <Opener
              label={t.mounts.setGrowth}
              dialog={(onClose) => <SetGrowth volume={volume} rule={rule} onClose={onClose} />}
            />
          )}
          {rule && isOwn(rule) && may('operator') && (
            <Action
              label={t.mounts.removeGrowth}
              onDo={() => change('DELETE', to('growth-rules', rule.name)).then(reload)}
            />
          )}
        </div>
      </Section>
    )
  );
}

const SUGGESTED_MAXIMUM_FACTOR = 4;

function SetGrowth({ volume, rule, onClose }: Closing & { volume: Located<Volume>; rule: GrowthRule | undefined }) {
  const { t } = useMessages();
  const [threshold, setThreshold] = useState(String(rule?.threshold ?? 80));
  const [step, setStep] = useState(rule?.step ?? '20%');
  const [typed, setMaximum] = useState<string | null>(null);
  const maximumBytes =
    typed === null ? (rule?.maximumBytes ?? volume.sizeBytes * SUGGESTED_MAXIMUM_FACTOR) : parseBytes(typed);
  const body = { system: volume.system, volume: volume.uuid, threshold: Number(threshold), step, maximumBytes };
  return (
    <Dialog
      title={t.changes.of(t.mounts.setGrowth, volume.name)}
      action={t.save}
      isReady={maximumBytes !== null && step !== '' && threshold !== ''}
      onClose={onClose}
      onDo={() => change('POST', '/growth-rules', body).then(reload)}
    >
      <TextField label={t.mounts.threshold} type="number" min={1} max={99} value={threshold} onChange={setThreshold} />
      <TextField label={t.mounts.step} hint={t.mounts.stepHint} value={step} onChange={setStep} />
      <TextField
        label={t.mounts.maximum}
        error={maximumBytes === null ? t.sizeError : null}
        value={typed ?? bytes(maximumBytes)}
        onChange={setMaximum}
      />
    </Dialog>
  );
}
