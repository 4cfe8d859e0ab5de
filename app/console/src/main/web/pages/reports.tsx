import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Report } from '../api/model.ts';
import { change } from '../api/request.ts';
import { day } from '../format.ts';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Dialog, Opener } from '../components/dialog.tsx';
import { Empty, Line, Lines, Page } from '../components/page.tsx';
import { Time } from '../components/widgets.tsx';
import { to } from '../router.tsx';
import { useMessages } from '../messages/index.ts';

/** The name of an on-demand report. */
const BY_HAND = 'now';

/** Lists the reports, each a one-page summary of all hosts. */
export function ReportsPage() {
  const { t, language } = useMessages();
  const reports = useResource<Report[]>('/reports');
  const make = (
    <Opener label={t.reports.create} style="primary" dialog={(onClose) => <MakeReport onClose={onClose} />} />
  );
  const link = (report: Report) => (
    <a href={fileOf(report.id)} target="_blank" rel="noreferrer">
      {t.overview.between(day(report.from, language), day(report.to, language))}
    </a>
  );
  return (
    <Page title={t.pages.reports} about={t.reports.about} actions={make}>
      <Lines of={reports} empty={<Empty title={t.reports.none} about={t.reports.noneNext} action={make} />}>
        {(report) => (
          <Line key={report.id} title={link(report)} about={report.title === BY_HAND ? t.reports.byHand : report.title}>
            <Time at={report.createdAt} />
            <a
              href={fileOf(report.id)}
              download={`${report.id}.html`}
              aria-label={`${t.objects.download}${t.marks.colon}${report.id}`}
            >
              {t.objects.download}
            </a>
          </Line>
        )}
      </Lines>
    </Page>
  );
}

const fileOf = (id: string): string => `/api/v1${to('reports', id)}`;

const DAYS = [1, 7, 30, 90];

function MakeReport({ onClose }: Closing) {
  const { t } = useMessages();
  const [days, setDays] = useState(7);
  return (
    <Dialog
      title={t.reports.create}
      action={t.reports.create}
      onClose={onClose}
      onDo={async () => {
        await change('POST', '/reports', { days });
        await refresh('/reports');
      }}
    >
      <Choice label={t.reports.span} value={days} onChange={setDays} of={DAYS.map((each) => [each, t.days(each)])} />
    </Dialog>
  );
}
