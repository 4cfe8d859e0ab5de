import type { ReactNode } from 'react';
import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Role, Token, User } from '../api/model.ts';
import { change } from '../api/request.ts';
import { Action } from '../components/action.tsx';
import type { Closing } from '../components/dialog.tsx';
import { Choice, Dialog, Opener, TextField } from '../components/dialog.tsx';
import { Empty, Line, Lines, Page, Section } from '../components/page.tsx';
import { Command, Time } from '../components/widgets.tsx';
import { Link, to } from '../router.tsx';
import { useSession } from '../session.tsx';
import { useMessages } from '../messages/index.ts';
import { ConfigurationPart } from './configuration.tsx';
import { MIN_PASSWORD_LENGTH } from './password.tsx';

export const ROLES: Role[] = ['viewer', 'operator', 'administrator'];

export function SettingsPage({ part = 'users' }: { part?: string | undefined }) {
  const { t } = useMessages();
  const { may } = useSession();
  const parts: Record<string, [string, ReactNode]> = {
    users: [t.settings.users, <Users key="users" />],
    tokens: [t.settings.tokens, <Tokens key="tokens" />],
    configuration: [t.settings.configuration, <ConfigurationPart key="configuration" />],
  };
  return (
    <Page title={t.pages.settings}>
      <nav className="parts" aria-label={t.pages.settings}>
        {Object.entries(parts).map(([key, [title]]) => (
          <Link key={key} href={`/settings/${key}`} aria-current={key === part ? 'page' : undefined}>
            {title}
          </Link>
        ))}
      </nav>
      {may('administrator') ? parts[part]?.[1] : <Empty title={t.settings.forAdministrators} />}
    </Page>
  );
}

function Users() {
  const { t } = useMessages();
  const users = useResource<User[]>('/users');
  return (
    <Section
      title={t.settings.users}
      about={t.settings.usersAbout}
      actions={<NewUser isFirst={users.data?.length === 0} />}
    >
      <Lines of={users} empty={<Empty title={t.settings.noUsers} about={t.settings.noUsersNext} />}>
        {(user) => <UserLine key={user.name} user={user} />}
      </Lines>
    </Section>
  );
}

function UserLine({ user }: { user: User }) {
  const { t } = useMessages();
  const { session } = useSession();
  const { name, provider, disabled } = user;
  const remarks = [
    t.roles[user.role],
    provider !== null && t.settings.vouched(new URL(provider).host),
    disabled && t.settings.isDisabled,
  ];
  const shutOutOrLetIn = (): Promise<void> =>
    change('PUT', to('users', name), { disabled: !disabled }).then(() => refresh('/users'));
  return (
    <Line title={name} about={remarks.filter(Boolean).join(' · ')}>
      <span>
        {t.settings.lastSeen}
        {t.marks.colon}
        <Time at={user.lastSeenAt} none={t.never} />
      </span>
      {provider === null && (
        <Opener label={t.change} of={name} dialog={(onClose) => <UserDialog user={user} onClose={onClose} />} />
      )}
      {name !== session.user && (
        <>
          <Action label={disabled ? t.settings.enable : t.settings.disable} of={name} onDo={shutOutOrLetIn} />
          <DeleteButton
            name={name}
            path={to('users', name)}
            title={t.settings.deleteUser(name)}
            loss={t.settings.deleteUserLoss}
          />
        </>
      )}
    </Line>
  );
}

/** A button that deletes the resource at `path` once its name is typed, and reloads its list. */
export function DeleteButton({ name, path, title, loss }: { name: string; path: string; title: string; loss: string }) {
  const { t } = useMessages();
  const remove = (): Promise<void> => change('DELETE', path).then(() => refresh(path.slice(0, path.lastIndexOf('/'))));
  const dialog = (onClose: () => void) => (
    <Dialog title={title} confirm={name} action={t.delete} onClose={onClose} onDo={remove}>
      <p>{loss}</p>
    </Dialog>
  );
  return <Opener label={t.delete} of={name} style="dangerous" dialog={dialog} />;
}

/** @param isFirst whether this is the owner's account, which must be able to manage the other users */
export function NewUser({ isFirst }: { isFirst: boolean }) {
  const { t } = useMessages();
  return (
    <Opener
      label={t.settings.addUser}
      style="primary"
      dialog={(onClose) => <UserDialog isFirst={isFirst} onClose={onClose} />}
    />
  );
}

function UserDialog({ user, isFirst, onClose }: Closing & { user?: User; isFirst?: boolean }) {
  const { t } = useMessages();
  const [name, setName] = useState(user?.name ?? '');
  const [role, setRole] = useState<Role>(user?.role ?? (isFirst ? 'administrator' : 'viewer'));
  const [password, setPassword] = useState('');
  const isLongEnough = password.length >= MIN_PASSWORD_LENGTH || (user !== undefined && password === '');
  return (
    <Dialog
      title={user ? t.settings.changeUser(user.name) : t.settings.addUser}
      action={t.save}
      isReady={name !== '' && isLongEnough}
      onClose={onClose}
      onDo={async () => {
        await (user
          ? change('PUT', to('users', name), { role, ...(password ? { password } : {}) })
          : change('POST', '/users', { name, role, password }));
        await refresh('/users');
      }}
    >
      {!user && <TextField label={t.name} value={name} onChange={setName} />}
      <RoleField value={role} onChange={setRole} />
      <TextField
        label={t.signIn.password}
        hint={user ? t.settings.passwordStays : t.settings.passwordHint(MIN_PASSWORD_LENGTH)}
        type="password"
        autoComplete="new-password"
        value={password}
        onChange={setPassword}
      />
    </Dialog>
  );
}

function RoleField({ value, onChange }: { value: Role; onChange: (role: Role) => void }) {
  const { t } = useMessages();
  return (
    <Choice
      label={t.settings.role}
      hint={t.settings.rolesAbout[value]}
      value={value}
      onChange={onChange}
      of={ROLES.map((role) => [role, t.roles[role]])}
    />
  );
}

function Tokens() {
  const { t } = useMessages();
  const tokens = useResource<Token[]>('/tokens');
  const [made, setMade] = useState<Token | null>(null);
  const make = (
    <Opener
      label={t.settings.createToken}
      style="primary"
      dialog={(onClose) => <MakeToken onClose={onClose} onMade={setMade} />}
    />
  );
  return (
    <Section title={t.settings.tokens} about={t.settings.tokensAbout} actions={make}>
      {made?.secret && (
        <div className="once" role="status">
          <strong>{t.settings.secret(made.name)}</strong>
          <Command text={made.secret} />
        </div>
      )}
      <Lines of={tokens} empty={<Empty title={t.settings.noTokens} about={t.settings.noTokensNext} />}>
        {({ id, name, role, scopes, lastUsedAt, expiresAt }) => (
          <Line
            key={id}
            title={name}
            about={t.roles[role] + (scopes.length > 0 ? ` · ${t.settings.onlyFor(scopes.join(t.marks.list))}` : '')}
          >
            <span>
              {t.settings.lastUsed} <Time at={lastUsedAt} none={t.never} />
            </span>
            <span>
              {t.settings.expires} <Time at={expiresAt} />
            </span>
            <DeleteButton
              name={name}
              path={to('tokens', id)}
              title={t.settings.deleteToken(name)}
              loss={t.settings.deleteTokenLoss}
            />
          </Line>
        )}
      </Lines>
    </Section>
  );
}

const DAYS = [1, 30, 90, 365];

function MakeToken({ onClose, onMade }: Closing & { onMade: (token: Token) => void }) {
  const { t } = useMessages();
  const [name, setName] = useState('');
  const [role, setRole] = useState<Role>('viewer');
  const [paths, setPaths] = useState('');
  const [days, setDays] = useState(90);
  const mayAll = role === 'administrator';
  return (
    <Dialog
      title={t.settings.createToken}
      action={t.create}
      isReady={name !== ''}
      onClose={onClose}
      onDo={async () => {
        const expiresAt = new Date(Date.now() + days * 86_400_000).toISOString();
        const scopes = mayAll ? [] : paths.split(/[\s,]+/).filter(Boolean);
        onMade(await change<Token>('POST', '/tokens', { name, role, scopes, expiresAt }));
        await refresh('/tokens');
      }}
    >
      <TextField label={t.name} hint={t.settings.tokenNameHint} value={name} onChange={setName} />
      <RoleField value={role} onChange={setRole} />
      <TextField
        label={t.settings.scopes}
        hint={mayAll ? t.settings.scopesNot : t.settings.scopesHint}
        disabled={mayAll}
        value={mayAll ? '' : paths}
        onChange={setPaths}
      />
      <Choice
        label={t.settings.expires}
        value={days}
        onChange={setDays}
        of={DAYS.map((each) => [each, t.days(each)])}
      />
    </Dialog>
  );
}
