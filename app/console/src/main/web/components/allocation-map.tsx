import type { Allocation } from '../api/model.ts';
import { bytes } from '../format.ts';
import { useMessages } from '../messages/index.ts';

const COLUMNS = 64;

/** Shows a pool's data space as a grid, with each cell filled according to its usage. */
export function AllocationMap({ of }: { of: Allocation }) {
  const { t } = useMessages();
  const rows = Math.ceil(of.parts.length / COLUMNS);
  const used = of.parts.filter((part) => part.usedBytes > 0).length;
  return (
    <figure className="allocation">
      <svg
        viewBox={`0 0 ${COLUMNS} ${rows}`}
        role="img"
        aria-label={t.pools.mapSays(String(used), String(of.parts.length))}
      >
        {of.parts.map((part, place) => {
          const x = (place % COLUMNS) + 0.06;
          const bottom = Math.floor(place / COLUMNS) + 0.94;
          const height = 0.88 * Math.min(1, part.usedBytes / of.partSizeBytes);
          return (
            // Cells are never reordered.
            // oxlint-disable-next-line react/no-array-index-key
            <g key={place}>
              <rect className="free" x={x} y={bottom - 0.88} width={0.88} height={0.88} />
              {height > 0 && <rect x={x} y={bottom - height} width={0.88} height={height} />}
            </g>
          );
        })}
      </svg>
      <figcaption className="legend">
        <span className="used">{t.used}</span>
        <span className="free">{t.free}</span>
        <span>{t.pools.mapPart(bytes(of.partSizeBytes))}</span>
      </figcaption>
    </figure>
  );
}
