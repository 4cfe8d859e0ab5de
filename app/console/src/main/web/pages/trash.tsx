import type { TrashItem } from '../api/model.ts';
import { Counted, wouldFree } from '../parts/counted.tsx';
import { Opener } from '../parts/dialog.tsx';
import { Empty, Line, Lines, Page } from '../parts/page.tsx';
import { Planned } from '../parts/planned.tsx';
import { Time } from '../parts/small.tsx';
import type { Located } from '../storage.ts';
import { at, useStorage } from '../storage.ts';
import { useWords } from '../words/index.ts';

/** What was deleted on any system and can come back. */
export function TrashPage() {
  const { t } = useWords();
  const trash = useStorage('trash');
  return (
    <Page title={t.pages.trash} about={t.trash.about}>
      <Lines of={trash} empty={<Empty title={t.trash.none} />}>
        {(item) => <Item key={`${item.system}:${item.uuid}`} item={item} />}
      </Lines>
      {trash.data?.[0] && <Counted volumes={trash.data} />}
    </Page>
  );
}

function Item({ item }: { item: Located<TrashItem> }) {
  const { t } = useWords();
  const path = at(item.system, 'trash', item.uuid);
  const dialog = (action: string) => ({ title: t.changes.of(action, item.was), action });
  return (
    <Line title={item.was} about={[item.system, wouldFree(item, t)].filter(Boolean).join(' · ')}>
      {item.until !== null && (
        <span>
          {t.trash.until} <Time at={item.until} />
        </span>
      )}
      <Opener
        label={t.trash.restore}
        of={item.was}
        dialog={(onClose) => <Planned {...dialog(t.trash.restore)} wish={{ method: 'POST', path: `${path}/restore` }} onClose={onClose} />}
      />
      <Opener
        label={t.trash.purge}
        of={item.was}
        style="dangerous"
        dialog={(onClose) => (
          <Planned {...dialog(t.trash.purge)} wish={{ method: 'DELETE', path, query: { now: 'true' } }} confirm={item.was} isLong onClose={onClose} />
        )}
      />
    </Line>
  );
}
