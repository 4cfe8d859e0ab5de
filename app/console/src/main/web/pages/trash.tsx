import type { TrashItem } from '../api/model.ts';
import { bytes } from '../format.ts';
import { ExclusiveSpaceStatus, wouldFree } from '../components/exclusive-space.tsx';
import { Opener } from '../components/dialog.tsx';
import { Empty, Line, Lines, Page } from '../components/page.tsx';
import { PlanDialog } from '../components/plan-dialog.tsx';
import { Time } from '../components/widgets.tsx';
import type { Located } from '../storage.ts';
import { at, useStorage, useSystemLabel } from '../storage.ts';
import { useMessages } from '../messages/index.ts';

/** Lists the restorable deleted objects of all systems. */
export function TrashPage() {
  const { t } = useMessages();
  const trash = useStorage('trash');
  return (
    <Page title={t.pages.trash} about={t.trash.about}>
      <Lines of={trash} empty={<Empty title={t.trash.none} />}>
        {(item) => <TrashLine key={`${item.system}:${item.uuid}`} item={item} />}
      </Lines>
      {trash.data?.[0] && <ExclusiveSpaceStatus volumes={trash.data} />}
    </Page>
  );
}

export function TrashLine({ item }: { item: Located<TrashItem> }) {
  const { t } = useMessages();
  const labelOf = useSystemLabel();
  const path = at(item.system, 'trash', item.uuid);
  const dialog = (action: string) => ({ title: t.changes.of(action, item.originalName), action });
  return (
    <Line
      title={item.originalName}
      about={[labelOf(item.system), t.held[item.kind], bytes(item.sizeBytes), item.uuid, wouldFree(item, t)]
        .filter(Boolean)
        .join(' · ')}
    >
      {item.until !== null && (
        <span>
          {t.trash.until} <Time at={item.until} />
        </span>
      )}
      <Opener
        label={t.trash.restore}
        of={item.originalName}
        dialog={(onClose) => (
          <PlanDialog
            {...dialog(t.trash.restore)}
            wish={{ method: 'POST', path: `${path}/restore` }}
            onClose={onClose}
          />
        )}
      />
      <Opener
        label={t.trash.purge}
        of={item.originalName}
        style="dangerous"
        dialog={(onClose) => (
          <PlanDialog
            {...dialog(t.trash.purge)}
            wish={{ method: 'DELETE', path, query: { now: 'true' } }}
            confirm={item.originalName}
            isLong
            onClose={onClose}
          />
        )}
      />
    </Line>
  );
}
