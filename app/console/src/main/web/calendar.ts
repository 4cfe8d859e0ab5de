import type { PolicyPreview } from './api/model.ts';

type Kept = PolicyPreview['calendar'][number]['kept'];

export interface CalendarDay {
  /** 2026-12-18 */
  date: string;
  kept: Kept;
  /** The longest retention of the day's snapshots, in days; null if it extends beyond the preview. */
  longestDays: number | null;
}

const DAY_MILLIS = 86_400_000;

/** Returns every day since the first run, including days without a run. */
export function calendarOf(preview: PolicyPreview): CalendarDay[] {
  const kept = new Map(preview.calendar.map((day) => [day.date, day.kept]));
  const first = preview.calendar[0];
  const last = preview.calendar.at(-1);
  const days: CalendarDay[] = [];
  if (first && last) {
    for (let at = Date.parse(first.date); at <= Date.parse(last.date); at += DAY_MILLIS) {
      const date = new Date(at).toISOString().slice(0, 10);
      const snapshots = kept.get(date) ?? [];
      days.push({ date, kept: snapshots, longestDays: longest(snapshots) });
    }
  }
  return days;
}

function longest(kept: Kept): number | null {
  let days = 0;
  for (const { at, until } of kept) {
    if (until === null) {
      return null;
    }
    days = Math.max(days, Math.round((Date.parse(until) - Date.parse(at)) / DAY_MILLIS));
  }
  return days;
}

/** Sorts by retention, longest first. Entries without an end outlast the preview. */
export function longestFirst(kept: Kept): Kept {
  const end = (each: Kept[number]): string => each.until ?? '~';
  return kept.toSorted((a, b) => (end(a) < end(b) ? 1 : end(a) > end(b) ? -1 : a.at.localeCompare(b.at)));
}
