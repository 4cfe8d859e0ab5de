import type { KeyboardEvent, ReactNode } from 'react';
import { useMemo, useRef, useState } from 'react';
import { count } from '../format.ts';
import { Link } from '../router.tsx';
import { useMessages } from '../messages/index.ts';

export interface Column<T> {
  key: string;
  title: string;
  show: (row: T) => ReactNode;
  /** The sort key; without it the column is not sortable. */
  by?: (row: T) => string | number;
  isNumber?: boolean;
  /** Hidden when space is short. */
  isExtra?: boolean;
}

interface TableProps<T> {
  label: string;
  columns: Column<T>[];
  rows: T[];
  id: (row: T) => string;
  /** The link target of the row's `name` column. */
  href?: (row: T) => string;
  sortedBy?: string;
  isDescending?: boolean;
  /** The searchable text of a row; without it, search is disabled. */
  text?: (row: T) => string;
  /** Whether the table shares its page and initially shows only a few rows. */
  isPart?: boolean;
}

const ROW_PIXELS = 38;
const SPARE_ROWS = 12;
/** Smaller tables are rendered in full, so that browser search and printing work. */
const ALL_AT_ONCE = 200;
/** Tables up to this size need no search field or expand button. */
const FEW = 10;
/** Tables up to this size need no scroll container. */
const NO_BOX = 20;

/** A virtualized table that renders only the visible rows. */
export function Table<T>(props: TableProps<T>) {
  const { text, rows, isPart } = props;
  const { t, language } = useMessages();
  const [wanted, setWanted] = useState('');
  const [isUnfolded, setUnfolded] = useState(false);
  const found = useMemo(() => (text ? matching(rows, text, wanted) : rows), [rows, text, wanted]);
  const isShort = isPart && !isUnfolded && found.length > FEW;
  return (
    <>
      {text && rows.length > FEW && (
        <div className="filter">
          <input
            type="search"
            aria-label={`${t.filter}${t.marks.colon}${props.label}`}
            placeholder={t.filter}
            value={wanted}
            onChange={(event) => setWanted(event.target.value)}
          />
          <span role="status">{t.found(count(found.length, language), count(rows.length, language))}</span>
        </div>
      )}
      <Rows {...props} rows={found} most={isShort ? FEW : Infinity} />
      {isShort && (
        <button type="button" className="plain" onClick={() => setUnfolded(true)}>
          {t.showAll(count(found.length, language))}
        </button>
      )}
    </>
  );
}

/** Returns the rows whose text contains every search term. */
export function matching<T>(rows: T[], text: (row: T) => string, wanted: string): T[] {
  const words = wanted.toLowerCase().split(/\s+/).filter(Boolean);
  return words.length === 0
    ? rows
    : rows.filter((row) => {
        const all = text(row).toLowerCase();
        return words.every((word) => all.includes(word));
      });
}

function Rows<T>(props: TableProps<T> & { most: number }) {
  const { label, columns, rows, id, href, most } = props;
  const [sort, setSort] = useState({
    key: props.sortedBy ?? '',
    isDescending: props.isDescending ?? false,
  });
  const sorted = useMemo(() => order(rows, columns, sort).slice(0, most), [rows, columns, sort, most]);
  const box = useRef<HTMLDivElement>(null);
  const { first, last, follow } = useWindow(box, sorted.length);
  const isWhole = last - first === sorted.length;

  return (
    // A scroll container must be reachable by keyboard.
    <div
      className={`table ${isWhole ? 'whole' : ''} ${sorted.length > NO_BOX ? '' : 'few'}`}
      ref={box}
      onScroll={follow}
      // oxlint-disable-next-line jsx-a11y/no-noninteractive-tabindex
      tabIndex={0}
      role="region"
      aria-label={label}
    >
      <table aria-rowcount={sorted.length + 1}>
        <thead>
          <tr aria-rowindex={1}>
            {columns.map((column) => (
              <th
                key={column.key}
                className={style(column)}
                aria-sort={column.key === sort.key ? (sort.isDescending ? 'descending' : 'ascending') : undefined}
              >
                {column.by ? (
                  <button
                    type="button"
                    onClick={() =>
                      setSort({
                        key: column.key,
                        isDescending: column.key === sort.key && !sort.isDescending,
                      })
                    }
                  >
                    {column.title}
                  </button>
                ) : (
                  column.title
                )}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          <Spacer rows={first} columns={columns.length} />
          {sorted.slice(first, last).map((row, index) => (
            <tr key={id(row)} aria-rowindex={first + index + 2}>
              {columns.map((column) => (
                <td key={column.key} className={style(column)}>
                  {column.key === 'name' && href ? (
                    <Link href={href(row)} className="row-link" onKeyDown={onKey}>
                      {column.show(row)}
                    </Link>
                  ) : (
                    column.show(row)
                  )}
                </td>
              ))}
            </tr>
          ))}
          <Spacer rows={sorted.length - last} columns={columns.length} />
        </tbody>
      </table>
    </div>
  );
}

/** Moves between rows with the up and down arrow keys. */
function onKey(event: KeyboardEvent<HTMLElement>): void {
  const row = (event.target as Element).closest('tr');
  const next =
    event.key === 'ArrowDown' ? row?.nextElementSibling : event.key === 'ArrowUp' ? row?.previousElementSibling : null;
  const link = next?.querySelector('a');
  if (link) {
    event.preventDefault();
    link.focus();
  }
}

function style<T>(column: Column<T>): string {
  return [column.key === 'name' && 'name', column.isNumber && 'number', column.isExtra && 'extra']
    .filter(Boolean)
    .join(' ');
}

function Spacer({ rows, columns }: { rows: number; columns: number }) {
  return rows > 0 ? (
    <tr aria-hidden="true" className="spacer">
      <td colSpan={columns} style={{ height: rows * ROW_PIXELS }} />
    </tr>
  ) : null;
}

/** Sorts the rows by a column. The sort is stable. */
export function order<T>(rows: T[], columns: Column<T>[], sort: { key: string; isDescending: boolean }): T[] {
  const by = columns.find((column) => column.key === sort.key)?.by;
  if (!by) {
    return rows;
  }
  const sign = sort.isDescending ? -1 : 1;
  const names = new Intl.Collator(undefined, { numeric: true });
  return rows.toSorted((a, b) => {
    const [left, right] = [by(a), by(b)];
    return (
      sign *
      (typeof left === 'number' && typeof right === 'number'
        ? left - right
        : names.compare(String(left), String(right)))
    );
  });
}

/** Returns the range of visible rows, with a margin on both sides. */
function useWindow(box: { current: HTMLDivElement | null }, rows: number) {
  const [seen, setSeen] = useState({ top: 0, height: 1_200 });
  const follow = (): void => {
    const element = box.current;
    if (element) {
      setSeen({ top: element.scrollTop, height: element.clientHeight });
    }
  };
  if (rows <= ALL_AT_ONCE) {
    return { first: 0, last: rows, follow };
  }
  const last = Math.min(rows, Math.ceil((seen.top + seen.height) / ROW_PIXELS) + SPARE_ROWS);
  const first = Math.min(last, Math.max(0, Math.floor(seen.top / ROW_PIXELS) - SPARE_ROWS));
  return { first, last, follow };
}
