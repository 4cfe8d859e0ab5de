import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Report } from '../api/model.ts';
import { change } from '../api/request.ts';
import { day } from '../format.ts';
import { Choice, Dialog, Opener } from '../parts/dialog.tsx';
import { Empty, Loaded, Page } from '../parts/page.tsx';
import { Time } from '../parts/small.tsx';
import { useWords } from '../words/index.ts';

/** What a report is called that no schedule has made. */
const BY_HAND = 'now';

/** Everything of every host on one page, for people who were not there. */
export function ReportsPage() {
  const { t, language } = useWords();
  const reports = useResource<Report[]>('/reports');
  const make = <Opener label={t.reports.make} style="primary" dialog={(onClose) => <MakeReport onClose={onClose} />} />;
  return (
    <Page title={t.pages.reports} about={t.reports.about} actions={make}>
      <Loaded of={reports}>
        {(all) =>
          all.length === 0 ? (
            <Empty title={t.reports.none} action={make}>
              <p>{t.reports.noneNext}</p>
            </Empty>
          ) : (
            <ul className="lines">
              {all.map((report) => (
                <li key={report.id}>
                  <div>
                    <a href={`/api/v1/reports/${encodeURIComponent(report.id)}`} target="_blank" rel="noreferrer">
                      {t.overview.between(day(report.from, language), day(report.to, language))}
                    </a>
                    <p>{report.title === BY_HAND ? t.reports.byHand : report.title}</p>
                  </div>
                  <Time at={report.createdAt} />
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
    </Page>
  );
}

const DAYS = [1, 7, 30, 90];

function MakeReport({ onClose }: { onClose: () => void }) {
  const { t } = useWords();
  const [days, setDays] = useState(7);
  return (
    <Dialog
      title={t.reports.make}
      action={t.reports.make}
      onClose={onClose}
      onDo={async () => {
        await change('POST', '/reports', { days });
        await refresh('/reports');
      }}
    >
      <Choice label={t.reports.span} value={String(days)} onChange={(value) => setDays(Number(value))} of={DAYS.map((each) => [String(each), t.days(each)])} />
    </Dialog>
  );
}
