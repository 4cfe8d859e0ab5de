import { useState } from 'react';
import type { Volume } from '../api/model.ts';
import { clock, day, moment } from '../format.ts';
import { grouped } from '../grouped.ts';
import { Link } from '../router.tsx';
import type { Located } from '../storage.ts';
import { pageOf, useSystemLabel } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

const LANES = 12;
const DOTS_PER_LANE = 150;
const TICKS = [0, 1, 2, 3] as const;
const TWO_DAYS_MILLIS = 172_800_000;

/** Shows one lane per volume, from the oldest snapshot to now. */
export function Timeline({ snapshots }: { snapshots: Located<Volume>[] }) {
  const { t, language } = useMessages();
  const labelOf = useSystemLabel();
  const dated = snapshots.filter((each) => each.createdAt !== null);
  const lanes = [...grouped(dated, (each) => `${each.system}:${each.originUuid}`)].toSorted(
    ([, a], [, b]) => b.length - a.length,
  );
  const [opened] = useState(Date.now);
  const now = Math.max(opened, ...dated.map(timeOf));
  const first = Math.min(now - 3_600_000, ...dated.map(timeOf));
  const place = (at: number): string => `${(100 * (at - first)) / (now - first)}%`;
  const isLong = now - first > TWO_DAYS_MILLIS;
  return (
    <div className="timeline" role="group" aria-label={t.snapshots.timeline}>
      {lanes.slice(0, LANES).map(([origin, taken]) => (
        <div key={origin} className="lane">
          <span className="origin" title={taken[0] && labelOf(taken[0].system)}>
            {taken[0]?.origin ?? '–'}
          </span>
          <div className="line">
            {taken
              .toSorted((a, b) => timeOf(a) - timeOf(b))
              .slice(-DOTS_PER_LANE)
              .map((each) => (
                <Link
                  key={each.uuid}
                  href={pageOf(each)}
                  style={{ left: place(timeOf(each)) }}
                  aria-label={`${each.name}${t.marks.comma}${moment(timeOf(each), language)}`}
                  title={`${each.name}\n${moment(timeOf(each), language)}`}
                >
                  {''}
                </Link>
              ))}
          </div>
        </div>
      ))}
      <div className="lane ends" aria-hidden="true">
        <span className="origin" />
        <div className="line">
          {TICKS.map((tick) => {
            const at = first + ((now - first) * tick) / TICKS.length;
            return <span key={tick}>{isLong ? day(at, language) : clock(at, language)}</span>;
          })}
          <span>{t.now}</span>
        </div>
      </div>
      {lanes.length > LANES && <p className="hint">{t.snapshots.moreLanes(lanes.length - LANES)}</p>}
    </div>
  );
}

function timeOf(each: Volume): number {
  return Date.parse(each.createdAt ?? '');
}
