import type { IoReport, IoRow } from '../api/model.ts';
import { usePolled } from '../api/polled.ts';
import { bytes, count, latency, percent } from '../format.ts';
import type { Load } from '../iostat.ts';
import { busiest } from '../iostat.ts';
import { useMessages } from '../messages/index.ts';
import { to } from '../router.tsx';
import { at, useStorage } from '../storage.ts';
import { Section } from './page.tsx';
import type { Column } from './table.tsx';
import { Table } from './table.tsx';

const POLL_MILLIS = 10_000;
const SHOWN = 10;

type Row = IoRow & Load;

const idOf = ({ uuid, name, detail }: Row): string => `${uuid} ${name} ${detail}`;

/** Lists the volumes and jobs that load a pool most, as of the server's last poll. */
export function Busiest({ system, pool }: { system: string; pool: string }) {
  const { t, language } = useMessages();
  const report = usePolled<IoReport>(at(system, 'iostat'), POLL_MILLIS).data;
  const snapshots = useStorage('snapshots', system).data;
  if (!report) {
    return null;
  }
  const volumes = busiest(report.rows, pool, 'volume').slice(0, SHOWN);
  const jobs = busiest(report.rows, pool, 'job').slice(0, SHOWN);
  const rates = (['read', 'write'] as const).map((key): Column<Row> => ({
    key,
    title: t.io.lines[key] ?? key,
    show: (row) => `${bytes(row[key]?.bytesPerSecond)}/s`,
    isNumber: true,
  }));
  const ofVolumes: Column<Row>[] = [
    { key: 'name', title: t.name, show: (row) => row.name },
    { key: 'iops', title: t.io.iops, show: (row) => count(Math.ceil(row.iops ?? 0), language), isNumber: true },
    ...rates,
    {
      key: 'latency',
      title: t.io.latency,
      show: (row) => (row.stall === null ? latency(row.latency) : t.io.stalled(latency(row.stall))),
      isNumber: true,
    },
    {
      key: 'throttled',
      title: t.io.throttled,
      show: (row) => (row.throttledRatio ? percent(row.throttledRatio, 1) : '–'),
      isNumber: true,
      isExtra: true,
    },
  ];
  const ofJobs: Column<Row>[] = [
    {
      key: 'name',
      title: t.name,
      show: (row) => `${t.io.jobTypes[row.name] ?? row.name}${t.marks.colon}${row.detail}`,
    },
    ...rates,
  ];
  const pageOf = ({ uuid }: Row): string =>
    to(snapshots?.some((each) => each.uuid === uuid) ? 'snapshots' : 'volumes', system, uuid);
  return (
    <Section title={t.io.busiest}>
      {volumes.length > 0 && <Table label={t.io.volumes} rows={volumes} columns={ofVolumes} id={idOf} href={pageOf} />}
      {jobs.length > 0 && <Table label={t.io.jobs} rows={jobs} columns={ofJobs} id={idOf} />}
      {volumes.length + jobs.length === 0 && <p className="hint">{t.io.idle}</p>}
      {report.notes.map((note) => (
        <p key={note} className="hint" lang="en">
          {note}
        </p>
      ))}
    </Section>
  );
}
