import { useEffect, useRef } from 'react';
import UPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import type { Series } from '../api/model.ts';
import { bytes, day, latency, moment } from '../format.ts';
import { useTheme } from '../settings.ts';
import { useMessages } from '../messages/index.ts';

interface Line {
  label: string;
  /** A null value interrupts the line. */
  points: [number, number | null][];
}

interface ChartProps {
  label: string;
  lines: Line[];
  /** The forecast, drawn as a band. */
  forecast?: Series['forecast'];
  /** A limit, drawn as a line. */
  limit?: { label: string; value: number } | undefined;
  unit?: 'bytes' | 'bytes/s' | 'count' | 'seconds';
  height?: number;
  /** Applies to charts without a forecast or a limit. */
  hasLegend?: boolean;
  /** The time range in epoch seconds; defaults to the range of the data. */
  span?: [number, number] | undefined;
}

/** Keeps a chart of tiny values from magnifying them. */
const LOWEST_TOP: Record<string, number> = { count: 1, seconds: 0.0001 };

/** A time series chart. Its label is the text alternative for the canvas. */
export function Chart({
  label,
  lines,
  forecast = [],
  limit,
  unit = 'bytes',
  height = 200,
  hasLegend,
  span,
}: ChartProps) {
  const box = useRef<HTMLDivElement>(null);
  const light = useTheme();
  const { t, language } = useMessages();

  useEffect(() => {
    const element = box.current;
    if (!element) {
      return undefined;
    }
    let plot: UPlot | undefined;
    const draw = (): void => {
      plot?.destroy();
      const data = table(lines, forecast, limit?.value);
      plot = new UPlot(
        options(element, { lines, forecast, limit, unit, height, span }, [...data[0]], language, t.forecast),
        data,
        element,
      );
    };
    draw();
    const dark = matchMedia('(prefers-color-scheme: dark)');
    dark.addEventListener('change', draw);
    const resized = new ResizeObserver(() => plot?.setSize({ width: element.clientWidth, height }));
    resized.observe(element);
    return () => {
      dark.removeEventListener('change', draw);
      resized.disconnect();
      plot?.destroy();
    };
  }, [lines, forecast, limit, unit, height, span, light, language, t]);

  const last = lines[0]?.points.at(-1)?.[1];
  const end = forecast.at(-1);
  const parts = [
    label,
    typeof last !== 'number' ? '' : written(last, unit),
    end ? t.expected(written(end[1], unit), written(end[3], unit), day(end[0] * 1000, language)) : '',
  ];
  return (
    <figure className="charted">
      <div className="chart" ref={box} role="img" aria-label={parts.filter(Boolean).join(t.marks.colon)} />
      {(end || limit || hasLegend) && (
        <figcaption>
          {lines.map((line) => (
            <span key={line.label}>{line.label}</span>
          ))}
          {end && <span className="ahead">{t.forecastBand}</span>}
          {limit && <span className="limit">{`${limit.label} ${written(limit.value, unit)}`}</span>}
        </figcaption>
      )}
    </figure>
  );
}

function written(value: number, unit: string): string {
  if (unit === 'seconds') {
    return latency(value);
  }
  return unit === 'count'
    ? String(Number(value.toFixed(value < 10 ? 1 : 0)))
    : bytes(value) + (unit === 'bytes/s' ? '/s' : '');
}

/** Aligns all series on one time column, as uPlot requires: times, lines, low, middle, high, limit. */
export function table(lines: Line[], forecast: Series['forecast'], limit: number | undefined): UPlot.AlignedData {
  const times = [
    ...new Set([...lines.flatMap((line) => line.points.map(([time]) => time)), ...forecast.map(([time]) => time)]),
  ].toSorted((a, b) => a - b);
  const column = (values: Map<number, number | null>): (number | null | undefined)[] =>
    times.map((time) => values.get(time));
  const columns = lines.map((line) => column(new Map(line.points)));
  for (const place of [1, 2, 3] as const) {
    columns.push(column(new Map(forecast.map((point) => [point[0], point[place]]))));
  }
  columns.push(times.map(() => limit));
  return [times, ...columns] as UPlot.AlignedData;
}

function options(
  element: HTMLElement,
  shown: { lines: Line[]; forecast: Series['forecast']; unit: string; height: number } & Pick<
    ChartProps,
    'limit' | 'span'
  >,
  times: number[],
  language: string,
  forecastWord: string,
): UPlot.Options {
  const style = getComputedStyle(element);
  const color = (name: string): string => style.getPropertyValue(`--${name}`).trim();
  const axis: UPlot.Axis = {
    stroke: color('ink-quiet'),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: color('line'), width: 1 },
    ticks: { show: false },
  };
  const value = (_: UPlot, raw: number | null): string => (raw === null ? '–' : written(raw, shown.unit));
  const strokes = [color('accent'), color('shared-ink'), color('ink'), color('critical')];
  const first = shown.lines.length + 1;
  const hasForecast = shown.forecast.length > 0;
  return {
    width: element.clientWidth,
    height: shown.height,
    legend: { show: false },
    plugins: [tip(language, shown.unit)],
    cursor: { y: false, points: { size: 6 }, drag: { x: false, y: false } },
    scales: {
      x: shown.span ? { auto: false, min: shown.span[0], max: shown.span[1], range: shown.span } : {},
      y: { range: (_, __, high) => [0, Math.max(high * 1.08, LOWEST_TOP[shown.unit] ?? 1024)] },
    },
    axes: [
      {
        ...axis,
        size: 30,
        space: 70,
        values: (_, splits, __, ___, step) =>
          splits.map((time) =>
            new Intl.DateTimeFormat(
              language,
              step >= 86_400
                ? { month: 'short', day: 'numeric' }
                : { hour: '2-digit', minute: '2-digit', ...(step < 60 ? { second: '2-digit' } : {}), hourCycle: 'h23' },
            ).format(time * 1000),
          ),
      },
      {
        ...axis,
        size: 72,
        space: 26,
        incrs: shown.unit.startsWith('bytes') ? powersOfTwo() : undefined,
        values: (_, splits) => splits.map((each) => written(each, shown.unit)),
      } as UPlot.Axis,
    ],
    series: [
      {},
      ...shown.lines.map((line, index) => ({
        label: line.label,
        stroke: strokes[index] ?? color('ink'),
        width: 1.75,
        points: { show: line.points.length < 2, size: 4, filter: () => isolated(line, times) },
        value,
      })),
      { label: `${forecastWord} ↓`, stroke: 'transparent', points: { show: false }, value },
      {
        label: forecastWord,
        stroke: color('accent'),
        dash: [4, 4],
        width: 1.25,
        points: { show: false },
        value,
      },
      { label: `${forecastWord} ↑`, stroke: 'transparent', points: { show: false }, value },
      {
        label: shown.limit?.label ?? '',
        show: shown.limit !== undefined,
        stroke: color('critical'),
        width: 1,
        points: { show: false },
        value,
      },
    ],
    ...(hasForecast ? { bands: [{ series: [first + 2, first] as [number, number], fill: color('band') }] } : {}),
  };
}

/** Returns the places in `times` of the points that no line reaches, and that need a dot to be seen. */
function isolated({ points }: Line, times: number[]): number[] | null {
  const isGap = (place: number): boolean => (points[place]?.[1] ?? null) === null;
  const alone = points.filter((_, place) => !isGap(place) && isGap(place - 1) && isGap(place + 1));
  return alone.length > 0 ? alone.map(([time]) => times.indexOf(time)) : null;
}

/** Shows a tooltip with the measured or forecast values at the pointer. */
function tip(language: string, unit: string): UPlot.Plugin {
  const box = document.createElement('div');
  box.className = 'chart-tip';
  box.hidden = true;
  const follow = (plot: UPlot): void => {
    const { idx, left = -1 } = plot.cursor;
    const time = typeof idx === 'number' && left >= 0 ? plot.data[0][idx] : undefined;
    box.hidden = time === undefined;
    if (typeof idx === 'number' && time !== undefined) {
      const lines = plot.series.slice(1).flatMap(({ label, show }, place) => {
        const value = plot.data[place + 1]?.[idx];
        return show === false || typeof value !== 'number' ? [] : [`${String(label)} ${written(value, unit)}`];
      });
      box.textContent = [moment(time * 1000, language), ...lines].join('\n');
      const isRight = left > plot.over.clientWidth / 2;
      box.style.left = isRight ? '' : `${left + 12}px`;
      box.style.right = isRight ? `${plot.over.clientWidth - left + 12}px` : '';
    }
  };
  return { hooks: { init: (plot) => plot.over.append(box), setCursor: follow } };
}

function powersOfTwo(): number[] {
  return Array.from({ length: 60 }, (_, power) => 2 ** power);
}
