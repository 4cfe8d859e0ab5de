import type { PoolSpace, Thresholds } from '../api/model.ts';
import { bytes, percent } from '../format.ts';
import { useMessages } from '../messages/index.ts';
import { Bar } from './widgets.tsx';

/** The space of pools. The server computes every value, so that all pages agree with the commands. */

interface Of {
  space: PoolSpace;
  thresholds?: Thresholds | null | undefined;
}

/** Shows free space as a figure, and the parts of the capacity as a bar. */
export function SpaceSummary({ space, thresholds }: Of) {
  const { t } = useMessages();
  const hasReserved = space.reservedBytes > 0;
  const shares = [
    { kind: 'used', label: t.used, value: space.usedBytes },
    ...(hasReserved ? [{ kind: 'reserved', label: t.reserved, value: space.reservedBytes }] : []),
    { kind: 'free', label: t.free, value: space.freeBytes },
  ];
  return (
    <>
      <p className="figure">
        {bytes(space.freeBytes)} <span>{t.space.freeOf(bytes(space.capacityBytes), percent(space.fullRatio, 1))}</span>
      </p>
      <Bar
        label={t.capacity}
        whole={space.capacityBytes}
        fullRatio={space.fullRatio}
        thresholds={thresholds}
        shares={shares}
      />
      {hasReserved && <p className="hint">{t.space.reservedAbout}</p>}
    </>
  );
}

/** Shows in a table cell how full a pool is. */
export function Fullness({ label, space, thresholds }: Of & { label: string }) {
  const { t } = useMessages();
  const shares = [
    { kind: 'used', label: t.used, value: space.usedBytes },
    { kind: 'reserved', label: t.reserved, value: space.reservedBytes },
  ];
  return (
    <span className="usage">
      <Bar
        isSmall
        label={label}
        whole={space.capacityBytes}
        fullRatio={space.fullRatio}
        thresholds={thresholds}
        shares={shares}
      />
      <span>{percent(space.fullRatio, 1)}</span>
    </span>
  );
}
