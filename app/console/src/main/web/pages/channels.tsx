import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Channel } from '../api/model.ts';
import { change } from '../api/request.ts';
import type { Closing } from '../components/dialog.tsx';
import { Check, Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Line, Lines, Section } from '../components/page.tsx';
import { to } from '../router.tsx';
import { useMessages } from '../messages/index.ts';

const reload = (): Promise<void> => refresh('/channels', '/configuration');

/** Lists the notification channels and what is routed to them. */
export function Channels() {
  const { t } = useMessages();
  const channels = useResource<Channel[]>('/channels');
  return (
    <Section title={t.channels.title}>
      <Lines of={channels} empty={<p className="hint">{t.channels.none}</p>}>
        {({ name, kind, allAlerts, rules }) => (
          <Line key={name} title={name} about={`${kind} · ${allAlerts ? t.channels.allAlerts : t.channels.someAlerts(rules)}`}>
            <Opener
              label={t.delete}
              of={name}
              needs="administrator"
              dialog={(onClose) => (
                <Dialog title={t.changes.of(t.delete, name)} action={t.delete} onClose={onClose} onDo={() => change('DELETE', to('channels', name)).then(reload)}>
                  <p>{t.channels.deleteAbout}</p>
                </Dialog>
              )}
            />
          </Line>
        )}
      </Lines>
      <div className="actions">
        <Opener label={t.channels.add} needs="administrator" dialog={(onClose) => <AddChannel onClose={onClose} />} />
      </div>
    </Section>
  );
}

const WEBHOOKS = { generic: 'Webhook', slack: 'Slack', discord: 'Discord', ntfy: 'ntfy' };
const HTTP_FIELDS = ['url', 'token'] as const;
const MAIL_FIELDS = ['server', 'port', 'from', 'to', 'user', 'password'] as const;
const INPUT_TYPES: Record<string, string> = { port: 'number', token: 'password', password: 'password' };
type Field = (typeof HTTP_FIELDS | typeof MAIL_FIELDS)[number];

function AddChannel({ onClose }: Closing) {
  const { t } = useMessages();
  const [name, setName] = useState('');
  const [kind, setKind] = useState('generic');
  const [typed, setTyped] = useState<Partial<Record<Field, string | undefined>>>({});
  const [security, setSecurity] = useState('starttls');
  const [allowPrivate, setAllowPrivate] = useState(false);
  const [skipTest, setSkipTest] = useState(false);
  const { url, token, ...mail } = typed;
  const isMail = kind === 'smtp';
  const settings = isMail
    ? { ...mail, security, port: mail.port && Number(mail.port), to: mail.to?.split(/[\s,]+/).filter(Boolean) }
    : { url, token, ...(kind in WEBHOOKS && { kind: 'webhook', template: kind, allowPrivate }) };
  return (
    <Dialog
      title={t.channels.add}
      action={t.create}
      isReady={Boolean(name && (isMail ? mail.server && mail.from && mail.to : url))}
      onClose={onClose}
      onDo={() => change('POST', '/channels', { name, kind, skipTest, ...settings }).then(reload)}
    >
      <TextField label={t.name} value={name} onChange={setName} />
      <Choice label={t.kind} value={kind} onChange={setKind} of={Object.entries({ ...WEBHOOKS, smtp: t.channels.mail, alertmanager: 'Alertmanager' })} />
      {(isMail ? MAIL_FIELDS : HTTP_FIELDS).map((field) => (
        <TextField
          key={field}
          label={t.channels.fields[field]}
          type={INPUT_TYPES[field] ?? 'text'}
          // Otherwise a browser fills in the console's own password.
          autoComplete="new-password"
          value={typed[field] ?? ''}
          onChange={(value) => setTyped({ ...typed, [field]: value || undefined })}
        />
      ))}
      {isMail && <Choice label={t.channels.security} value={security} onChange={setSecurity} of={Object.entries({ starttls: 'STARTTLS', tls: 'TLS', none: t.none })} />}
      {kind in WEBHOOKS && <Check label={t.channels.allowPrivate} value={allowPrivate} onChange={setAllowPrivate} />}
      <Check label={t.channels.skipTest} value={skipTest} onChange={setSkipTest} />
    </Dialog>
  );
}
