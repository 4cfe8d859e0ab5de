import { expect, test } from 'vitest';
import { calendarOf, longestFirst } from '../../main/web/calendar.ts';

const kept = (at: string, until: string | null) => ({
  at: `${at}T03:00:00Z`,
  until: until && `${until}T03:00:00Z`,
  reasons: [],
  messages: [],
});

test('the calendar has every day, also those without a run, and says how long the longest is kept', () => {
  const days = calendarOf({
    next: [],
    truncatedAt: null,
    calendar: [
      { date: '2026-02-27', kept: [kept('2026-02-27', '2026-03-06'), kept('2026-02-27', '2026-02-28')] },
      { date: '2026-03-02', kept: [kept('2026-03-02', null)] },
    ],
  });
  expect(days.map(({ date, longestDays }) => [date, longestDays])).toEqual([
    ['2026-02-27', 7],
    ['2026-02-28', 0],
    ['2026-03-01', 0],
    ['2026-03-02', null],
  ]);
  expect(calendarOf({ next: [], calendar: [], truncatedAt: null })).toEqual([]);
});

test('of one day, what stays the longest is told first', () => {
  const [day, week, always] = [
    kept('2026-02-27', '2026-02-28'),
    kept('2026-02-27', '2026-03-06'),
    kept('2026-02-27', null),
  ];
  expect(longestFirst([day, week, always])).toEqual([always, week, day]);
});
