import type { ReactNode } from 'react';
import { useState } from 'react';
import type { Severity, Status as Level, Thresholds } from '../api/model.ts';
import { ago, bytes, moment, percent } from '../format.ts';
import { levelOf } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

/** Shows a readable time with the exact timestamp as a tooltip, or `none` if there is no time. */
export function Time({ at, none = '–' }: { at: string | null | undefined; none?: string }) {
  const { language } = useMessages();
  return at ? (
    <time dateTime={at} title={moment(at, language)}>
      {ago(at, language)}
    </time>
  ) : (
    <>{none}</>
  );
}

export type Tone = 'good' | 'warning' | 'critical' | 'quiet' | 'busy';

/** A state label. Its color adds no information beyond the text. */
export function State({ tone, children }: { tone: Tone; children: ReactNode }) {
  return <span className={`state ${tone}`}>{children}</span>;
}

export const TONES: Record<Severity, Tone> = {
  critical: 'critical',
  warning: 'warning',
  info: 'quiet',
};

/**
 * The status of a system, pool or volume: the severity of its worst alert, labeled with its health if that is the
 * cause.
 */
export function Status({
  of: { status, health = 'ok', healthReason },
}: {
  of: { status: Level; health?: string; healthReason?: string };
}) {
  const { t } = useMessages();
  const isAlerted = status !== 'ok' && (health === 'ok' || health === 'unknown');
  return (
    <span title={healthReason}>
      <State tone={status === 'ok' ? (health === 'ok' ? 'good' : 'quiet') : status}>
        {isAlerted ? t.severities[status] : (t.healths[health] ?? health)}
      </State>
    </span>
  );
}

/** Sorts the worst first. */
export function byStatus({ status }: { status: Level }): number {
  return ['critical', 'warning', 'ok'].indexOf(status);
}

export function Tags({ of, none = '' }: { of: string[]; none?: string }) {
  return of.length === 0
    ? none
    : of.map((tag) => (
        <span key={tag} className="tag">
          {tag}
        </span>
      ));
}

export interface Share {
  /** Names the style: used, exclusive, shared, reserved. */
  kind: string;
  label: string;
  value: number;
}

/** A stacked usage bar, with a legend unless it is small. */
export function Bar({
  shares,
  whole,
  label,
  thresholds,
  fullRatio,
  isSmall = false,
}: {
  shares: Share[];
  whole: number;
  label: string;
  /** The thresholds at which the first segment changes color. */
  thresholds?: Thresholds | null | undefined;
  /** The value that the thresholds apply to; by default, the first segment. */
  fullRatio?: number;
  isSmall?: boolean;
}) {
  const { t } = useMessages();
  const text = shares.map((share) => `${share.label} ${bytes(share.value)}`).join(t.marks.comma);
  const level = levelOf(fullRatio ?? (shares[0]?.value ?? 0) / whole, thresholds);
  return (
    <div className={['bar', isSmall && 'small', level].filter(Boolean).join(' ')}>
      <div className="track" role="img" aria-label={`${label}${t.marks.colon}${text} / ${bytes(whole)}`}>
        {shares.map((share) => (
          <span
            key={share.kind}
            className={`share ${share.kind}`}
            style={{ width: `${whole > 0 ? (100 * share.value) / whole : 0}%` }}
          />
        ))}
      </div>
      {!isSmall && (
        <dl className="legend">
          {shares.map((share) => (
            <div key={share.kind}>
              <dt className={share.kind}>{share.label}</dt>
              <dd>
                {bytes(share.value)} <small>{percent(share.value, whole)}</small>
              </dd>
            </div>
          ))}
        </dl>
      )}
    </div>
  );
}

interface Fill {
  used: number;
  whole: number;
  thresholds?: Thresholds | null;
}

/** A usage bar with a heading. */
export function Filled({ title, used, whole, thresholds }: Fill & { title: string }) {
  const { t } = useMessages();
  const shares = [
    { kind: 'used', label: t.used, value: used },
    { kind: 'free', label: t.free, value: whole - used },
  ];
  return (
    <div>
      <h3 className="target">{title}</h3>
      <Bar label={title} whole={whole} thresholds={thresholds} shares={shares} />
    </div>
  );
}

/** A usage bar for a table cell. */
export function Usage({ label, used, whole, thresholds }: Fill & { label: string }) {
  const { t } = useMessages();
  return (
    <span className="usage">
      <Bar
        isSmall
        label={label}
        whole={whole}
        thresholds={thresholds}
        shares={[{ kind: 'used', label: t.used, value: used }]}
      />
      <span>{percent(used, whole)}</span>
    </span>
  );
}

/** A command with a copy button. */
export function Command({ text }: { text: string }) {
  const { t } = useMessages();
  const [isCopied, setCopied] = useState(false);
  const copy = async (): Promise<void> => {
    await navigator.clipboard.writeText(text);
    setCopied(true);
    window.setTimeout(() => setCopied(false), 1500);
  };
  return (
    <span className="command">
      <code>{text}</code>
      {/* The clipboard API is unavailable over plain HTTP to a remote host. */}
      {'clipboard' in navigator && (
        <button type="button" onClick={() => void copy()} aria-label={`${t.copy}${t.marks.colon}${text}`}>
          {isCopied ? t.copied : t.copy}
        </button>
      )}
    </span>
  );
}

export function Facts({ children }: { children: ReactNode }) {
  return <dl className="facts">{children}</dl>;
}

export function Fact({ name, children }: { name: string; children: ReactNode }) {
  return (
    <div>
      <dt>{name}</dt>
      <dd>{children}</dd>
    </div>
  );
}
