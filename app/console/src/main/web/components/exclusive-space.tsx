import { useEffect, useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { System, Volume } from '../api/model.ts';
import { change } from '../api/request.ts';
import { ago, bytes } from '../format.ts';
import { grouped } from '../grouped.ts';
import type { Located } from '../storage.ts';
import { at } from '../storage.ts';
import type { Messages } from '../messages/index.ts';
import { useMessages } from '../messages/index.ts';
import { Action } from './action.tsx';
import { Failure } from './page.tsx';

type Counting = Pick<Located<Volume>, 'system' | 'uuid'>;

/** Counting reads each volume's metadata, so it is automatic only up to this many volumes. */
const FEW = 100;

/**
 * Shows the age of the exclusive space count, with a button to recount. Pools that this server has open are counted
 * on display; other hosts only on request, to avoid loading them.
 */
export function ExclusiveSpaceStatus({
  volumes,
  children,
}: {
  volumes: (Counting & Pick<Volume, 'countedAt'>)[];
  children?: string;
}) {
  const { t, language } = useMessages();
  const served = useResource<System[]>('/systems').data?.find((system) => system.served)?.name;
  const [problem, setProblem] = useState<Error | null>(null);

  const near = volumes.filter(({ system }) => system === served).map(({ system, uuid }) => ({ system, uuid }));
  const unasked = near.length > 0 && near.length <= FEW ? JSON.stringify(near) : null;
  useEffect(() => {
    if (unasked !== null) {
      count(JSON.parse(unasked) as Counting[]).then(() => setProblem(null), setProblem);
    }
  }, [unasked]);

  const [oldest] = volumes.flatMap(({ countedAt }) => countedAt ?? []).toSorted();
  return (
    <div className="hint">
      {children} {oldest ? t.volumes.counted(ago(oldest, language)) : t.volumes.notCounted}{' '}
      <Action label={t.volumes.countNow} style="plain" onDo={() => count(volumes).finally(() => setProblem(null))} />
      {problem && <Failure problem={problem} />}
    </div>
  );
}

export function wouldFree({ space: { exclusiveBytes } }: Pick<Volume, 'space'>, t: Messages): string {
  return exclusiveBytes === null ? '' : t.volumes.wouldFree(bytes(exclusiveBytes));
}

async function count(volumes: Counting[]): Promise<void> {
  await Promise.all(
    [...grouped(volumes, ({ system }) => system)].map(async ([system, some]) => {
      // An empty list means all volumes; a long list of UUIDs would exceed the request limit.
      await change('POST', at(system, 'usage'), { volumes: some.length > FEW ? [] : some.map(({ uuid }) => uuid) });
      await refresh(at(system));
    }),
  );
}
