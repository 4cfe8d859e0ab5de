import { useMemo, useState } from 'react';
import { useResource } from '../api/live.ts';
import type { Forecast, Series } from '../api/model.ts';
import { bytes, day } from '../format.ts';
import { useMessages } from '../messages/index.ts';
import { Chart } from './chart.tsx';
import { Section } from './page.tsx';

/** Shows the available forecasts for an object's data, metadata and file system. */
export function ForecastCharts({ uuid }: { uuid: string }) {
  const { t } = useMessages();
  const all = useResource<Forecast[]>('/forecasts').data;
  const forecasts = all?.filter((each) => each.uuid === uuid && each.growthBytesPerDay !== null) ?? [];
  return (
    forecasts.length > 0 && (
      <Section title={t.forecast}>
        {forecasts.map((each) => (
          <div key={each.target} className="future">
            {forecasts.length > 1 && <h3 className="target">{t.targets[each.target] ?? each.target}</h3>}
            <p>
              <WhenFull forecast={each} />
            </p>
            <ForecastChart of={each} />
          </div>
        ))}
      </Section>
    )
  );
}

function WhenFull({ forecast }: { forecast: Forecast }) {
  const { t, language } = useMessages();
  const { fullAt, fullFrom, fullTo } = forecast;
  const growth = forecast.growthBytesPerDay ?? 0;
  const when =
    fullAt === null
      ? t.pools.notFull
      : t.pools.fullAt(
          day(fullAt, language),
          fullFrom === null ? '?' : day(fullFrom, language),
          fullTo === null ? '?' : day(fullTo, language),
        );
  const pace = growth > 0 ? t.pools.growsDaily(bytes(growth)) : growth < 0 ? t.pools.shrinksDaily(bytes(-growth)) : '';
  return [when, pace, forecast.isAverted ? t.pools.averted : ''].filter(Boolean).join(t.marks.afterSentence);
}

const DAY_MILLIS = 86_400_000;
const WEEK_DAYS = 7;
const MOST_WEEKS = 26;

/** Chooses enough history that the forecast range, which is half as long, includes the expected full date. */
export function since(forecast: Forecast, now: number): string {
  const full = forecast.fullTo ?? forecast.fullAt;
  const ahead = full === null ? WEEK_DAYS : (Date.parse(full) - now) / DAY_MILLIS;
  const weeks = Math.min(MOST_WEEKS, Math.max(2, Math.ceil((2.2 * ahead) / WEEK_DAYS)));
  return new Date((Math.floor(now / DAY_MILLIS) - weeks * WEEK_DAYS) * DAY_MILLIS).toISOString();
}

/** Charts past usage, the forecast and the capacity. */
export function ForecastChart({ of, height = 200 }: { of: Forecast; height?: number }) {
  const [opened] = useState(Date.now);
  const query = new URLSearchParams({
    system: of.system,
    object: of.uuid,
    measure: measureOf(of),
    from: since(of, opened),
    points: '300',
  });
  const series = useResource<Series>(`/series?${query.toString()}`).data;
  return series && series.points.length > 1 ? (
    <FutureChart label={of.object} series={series} size={of.sizeBytes} height={height} />
  ) : null;
}

/** Returns the metric that a forecast is based on. */
function measureOf(forecast: Forecast): string {
  return forecast.target === 'metadata' || forecast.target === 'file-system' ? `${forecast.target}-used` : 'data-used';
}

interface FutureChartProps {
  label: string;
  series: Series;
  size: number;
  height: number;
}

function FutureChart({ label, series, size, height }: FutureChartProps) {
  const { t } = useMessages();
  const lines = useMemo(() => [{ label: t.allocated, points: series.points }], [t, series]);
  const limit = useMemo(() => {
    const highest = Math.max(...series.points.map(([, value]) => value), ...series.forecast.map((each) => each[3]));
    // With the limit shown, low usage would be a flat line at the bottom.
    return highest > size / 3 ? { label: t.capacity, value: size } : undefined;
  }, [t, series, size]);
  return <Chart label={label} lines={lines} forecast={series.forecast} limit={limit} height={height} />;
}
