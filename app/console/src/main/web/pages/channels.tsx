import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Channel, Schemas } from '../api/model.ts';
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
          <Line
            key={name}
            title={name}
            about={`${kind} · ${allAlerts ? t.channels.allAlerts : t.channels.someAlerts(rules)}`}
          >
            {kind !== 'command' && (
              <Opener
                label={t.channels.test}
                of={name}
                needs="administrator"
                dialog={(onClose) => <TestChannel name={name} onClose={onClose} />}
              />
            )}
            {kind !== 'command' && (
              <Opener
                label={t.change}
                of={name}
                needs="administrator"
                dialog={(onClose) => <EditChannel existing={{ name, kind }} onClose={onClose} />}
              />
            )}
            <Opener
              label={t.delete}
              of={name}
              needs="administrator"
              dialog={(onClose) => (
                <Dialog
                  title={t.changes.of(t.delete, name)}
                  action={t.delete}
                  onClose={onClose}
                  onDo={() => change('DELETE', to('channels', name)).then(reload)}
                >
                  <p>{t.channels.deleteAbout}</p>
                </Dialog>
              )}
            />
          </Line>
        )}
      </Lines>
      <div className="actions">
        <Opener label={t.channels.add} needs="administrator" dialog={(onClose) => <EditChannel onClose={onClose} />} />
      </div>
    </Section>
  );
}

function TestChannel({ name, onClose }: Closing & { name: string }) {
  const { t } = useMessages();
  const send = async (): Promise<void> => {
    const { result, reason } = await change<Schemas['ChannelTestResult']>('POST', to('channels', name, 'test'));
    if (result !== 'delivered') {
      throw new Error(reason);
    }
  };
  return (
    <Dialog title={t.changes.of(t.channels.test, name)} action={t.channels.test} onDo={send} onClose={onClose}>
      <p>{t.channels.testAbout}</p>
    </Dialog>
  );
}

const WEBHOOKS = {
  generic: 'Webhook',
  slack: 'Slack',
  discord: 'Discord',
  ntfy: 'ntfy',
  dingtalk: 'DingTalk',
  wecom: 'WeCom',
  feishu: 'Feishu',
};
const SIGNED_FIELDS = ['url', 'secret'] as const;
const HTTP_FIELDS = ['url', 'token'] as const;
const MAIL_FIELDS = ['server', 'port', 'from', 'to', 'user', 'password'] as const;
const INPUT_TYPES: Record<string, string> = {
  port: 'number',
  token: 'password',
  secret: 'password',
  password: 'password',
};
type Field = (typeof HTTP_FIELDS | typeof SIGNED_FIELDS | typeof MAIL_FIELDS)[number];

/** The server returns no address or secret, so all settings of an existing channel are typed again. */
function EditChannel({ existing, onClose }: Closing & { existing?: Pick<Channel, 'name' | 'kind'> }) {
  const { t } = useMessages();
  const [name, setName] = useState(existing?.name ?? '');
  const [kind, setKind] = useState(existing && existing.kind !== 'webhook' ? existing.kind : 'generic');
  const [typed, setTyped] = useState<Partial<Record<Field, string | undefined>>>({});
  const [security, setSecurity] = useState('starttls');
  const [allowPrivate, setAllowPrivate] = useState(false);
  const [skipTest, setSkipTest] = useState(false);
  const { url, token, secret, ...mail } = typed;
  const isSigned = kind === 'dingtalk' || kind === 'feishu';
  const isMail = kind === 'smtp';
  const settings = isMail
    ? { ...mail, security, port: mail.port && Number(mail.port), to: mail.to?.split(/[\s,]+/).filter(Boolean) }
    : {
        url,
        ...(isSigned ? { secret } : { token }),
        ...(kind in WEBHOOKS && { kind: 'webhook', template: kind, allowPrivate }),
      };
  return (
    <Dialog
      title={existing ? t.changes.of(t.change, name) : t.channels.add}
      action={existing ? t.save : t.create}
      isReady={Boolean(name && (isMail ? mail.server && mail.from && mail.to : url))}
      onClose={onClose}
      onDo={() =>
        change(existing ? 'PUT' : 'POST', existing ? to('channels', name) : '/channels', {
          name,
          kind,
          skipTest,
          ...settings,
        }).then(reload)
      }
    >
      {existing ? <p>{t.channels.replaceAbout}</p> : <TextField label={t.name} value={name} onChange={setName} />}
      <Choice
        label={t.kind}
        value={kind}
        onChange={setKind}
        of={Object.entries({ ...WEBHOOKS, smtp: t.channels.mail, alertmanager: 'Alertmanager' })}
      />
      {(isMail ? MAIL_FIELDS : isSigned ? SIGNED_FIELDS : HTTP_FIELDS).map((field) => (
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
      {isMail && (
        <Choice
          label={t.channels.security}
          value={security}
          onChange={setSecurity}
          of={Object.entries({ starttls: 'STARTTLS', tls: 'TLS', none: t.none })}
        />
      )}
      {kind in WEBHOOKS && <Check label={t.channels.allowPrivate} value={allowPrivate} onChange={setAllowPrivate} />}
      <Check label={t.channels.skipTest} value={skipTest} onChange={setSkipTest} />
    </Dialog>
  );
}
