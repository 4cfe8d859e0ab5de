import { useEffect, useMemo, useState } from 'react';
import type { Series } from '../api/model.ts';
import { get } from '../api/request.ts';
import type { Period } from '../iostat.ts';
import { PERIODS, withGaps } from '../iostat.ts';
import { useMessages } from '../messages/index.ts';
import { Chart } from './chart.tsx';
import { Section } from './page.tsx';

const REFRESH_MILLIS = 60_000;

/** The measure of each line. A chart's lines keep their places, and so their colors. */
const CHARTS = [
  { title: 'iops', unit: 'count', lines: { read: 'read-iops', write: 'write-iops' } },
  { title: 'throughput', unit: 'bytes/s', lines: { read: 'read-rate', write: 'write-rate' } },
  {
    title: 'latency',
    unit: 'seconds',
    lines: { read: 'read-latency', write: 'write-latency', flush: 'flush-latency', stall: 'stall-time' },
  },
  { title: 'diskLatency', unit: 'seconds', lines: { disk: 'disk-latency' } },
] as const;

interface Subject {
  system: string;
  uuid: string;
  /** The UUID of the pool whose disks are shown. */
  pool: string;
}

interface History {
  period: Period;
  span: [number, number];
  points: Map<string, Series['points']>;
}

/** Charts the IOPS, throughput and latency of a volume or pool, and the latency of the disks beneath. */
export function IoHistory(subject: Subject) {
  const { t } = useMessages();
  const [period, setPeriod] = useState<Period>('hour');
  const history = useHistory(subject, period);
  const charts = useMemo(
    () =>
      CHARTS.map(({ title, unit, lines }) => ({
        title,
        unit,
        lines: Object.entries(lines).map(([line, measure]) => ({
          label: t.io.lines[line] ?? line,
          points: history ? withGaps(history.points.get(measure) ?? [], PERIODS[history.period].step) : [],
        })),
      })).filter(({ lines }) => lines.some(({ points }) => points.length > 0)),
    [t, history],
  );
  const buttons = (['hour', 'day', 'week'] as const).map((each) => (
    <button
      key={each}
      type="button"
      className="io-period"
      aria-pressed={each === period}
      onClick={() => setPeriod(each)}
    >
      {t.io.periods[each]}
    </button>
  ));
  return (
    <Section title={t.io.title} about={t.io.about} actions={buttons}>
      {history && charts.length === 0 && <p className="hint">{t.io.noHistory}</p>}
      <div className="io-charts">
        {charts.map(({ title, unit, lines }) => (
          <div key={title}>
            <h3 className="target">{t.io[title]}</h3>
            <Chart
              label={t.io[title]}
              unit={unit}
              height={150}
              lines={lines}
              span={history?.span}
              forecast={NO_FORECAST}
              hasLegend
            />
          </div>
        ))}
      </div>
    </Section>
  );
}

const NO_FORECAST: Series['forecast'] = [];

function useHistory({ system, uuid, pool }: Subject, period: Period): History | undefined {
  const [history, setHistory] = useState<History>();
  useEffect(() => {
    let isCurrent = true;
    // The next refresh retries after a failure. A banner already reports a lost connection.
    const refresh = (): void =>
      void load({ system, uuid, pool }, period)
        .then((loaded) => isCurrent && setHistory(loaded))
        .catch(() => undefined);
    const refreshing = window.setInterval(() => document.hidden || refresh(), REFRESH_MILLIS);
    refresh();
    return () => {
      isCurrent = false;
      window.clearInterval(refreshing);
    };
  }, [system, uuid, pool, period]);
  return history;
}

async function load({ system, uuid, pool }: Subject, period: Period): Promise<History> {
  const { seconds, points } = PERIODS[period];
  const now = Math.floor(Date.now() / 1000);
  const from = new Date((now - seconds) * 1000).toISOString();
  const all = await Promise.all(
    CHARTS.flatMap(({ lines }) => Object.values(lines)).map(async (measure) => {
      const object = measure === 'disk-latency' ? pool : uuid;
      const query = new URLSearchParams({
        system,
        object,
        measure,
        from,
        points: String(points),
        aggregate: 'maximum',
      });
      return [measure, (await get<Series>(`/series?${query.toString()}`)).points] as const;
    }),
  );
  return { period, span: [now - seconds, now], points: new Map(all) };
}
