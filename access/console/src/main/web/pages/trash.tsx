import type { TrashItem } from '../api/model.ts';
import { Counted, wouldFree } from '../parts/counted.tsx';
import { Opener } from '../parts/dialog.tsx';
import { Empty, Loaded, Page } from '../parts/page.tsx';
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
      <Loaded of={trash}>
        {(all) =>
          all.length === 0 ? (
            <Empty title={t.trash.none} />
          ) : (
            <>
              <ul className="lines">
                {all.map((item) => (
                  <Item key={`${item.system}:${item.uuid}`} item={item} />
                ))}
              </ul>
              <Counted volumes={all} />
            </>
          )
        }
      </Loaded>
    </Page>
  );
}

function Item({ item }: { item: Located<TrashItem> }) {
  const { t } = useWords();
  const path = at(item.system, 'trash', item.uuid);
  const dialog = (action: string) => ({ title: t.changes.of(action, item.was), action });
  return (
    <li>
      <div>
        <strong>{item.was}</strong>
        <p>{[item.system, wouldFree(item, t)].filter(Boolean).join(' · ')}</p>
      </div>
      <span>
        {t.trash.until} <Time at={item.until} />
      </span>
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
    </li>
  );
}
