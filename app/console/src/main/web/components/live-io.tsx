import { useEffect, useState } from 'react';
import type { Export, Io } from '../api/model.ts';
import { get } from '../api/request.ts';
import { bytes } from '../format.ts';
import { useMessages } from '../messages/index.ts';
import { Chart } from './chart.tsx';

const EVERY_MILLIS = 2_000;
const WINDOW_MILLIS = 180_000;
const SHOWN = WINDOW_MILLIS / EVERY_MILLIS;

interface Rate {
  at: number;
  read: number;
  written: number;
}

interface LiveIoProps {
  /** The path of the export, relative to /api/v1. */
  path: string;
  /** Called every few seconds while writes occur. */
  onWritten: () => unknown;
}

/** Shows live client read and write rates. */
export function LiveIo({ path, onWritten }: LiveIoProps) {
  const { t } = useMessages();
  const [rates, setRates] = useState<Rate[]>([]);
  const [opened] = useState(Date.now);

  useEffect(() => {
    let before: { at: number; io: Io } | undefined;
    const look = async (): Promise<void> => {
      const { io } = await get<Export>(path);
      const now = { at: Date.now(), io };
      if (before) {
        const next = rate(before, now);
        setRates((all) => [...all.slice(1 - SHOWN), next]);
        if (next.written > 0) {
          onWritten();
        }
      }
      before = now;
    };
    // The next poll retries after a failure. A banner already reports a lost connection.
    const looking = window.setInterval(() => void look().catch(() => undefined), EVERY_MILLIS);
    void look().catch(() => undefined);
    return () => window.clearInterval(looking);
  }, [path, onWritten]);

  const last = rates.at(-1) ?? { at: opened, read: 0, written: 0 };
  return (
    <>
      <dl className="legend">
        <div>
          <dt className="used">{t.volumes.read}</dt>
          <dd>{bytes(last.read)}/s</dd>
        </div>
        <div>
          <dt className="shared">{t.volumes.written}</dt>
          <dd>{bytes(last.written)}/s</dd>
        </div>
      </dl>
      <RatesChart rates={rates.length > 0 ? rates : [last]} until={last.at} />
    </>
  );
}

/** Always three minutes wide, so that the first values do not look like a trend. */
function RatesChart({ rates, until }: { rates: Rate[]; until: number }) {
  const { t } = useMessages();
  const column = (which: 'read' | 'written'): [number, number][] => rates.map((each) => [each.at / 1000, each[which]]);
  return (
    <Chart
      label={t.volumes.io}
      unit="bytes/s"
      height={130}
      span={[(until - WINDOW_MILLIS) / 1000, until / 1000]}
      lines={[
        { label: t.volumes.read, points: column('read') },
        { label: t.volumes.written, points: column('written') },
      ]}
    />
  );
}

/** Returns the bytes per second between two samples. A server restart resets the counters. */
export function rate(before: { at: number; io: Io }, now: { at: number; io: Io }): Rate {
  const seconds = Math.max(0.001, (now.at - before.at) / 1000);
  const between = (key: 'readBytes' | 'writtenBytes'): number => Math.max(0, now.io[key] - before.io[key]) / seconds;
  return { at: now.at, read: between('readBytes'), written: between('writtenBytes') };
}
