import type { ReactNode } from 'react';
import { useState } from 'react';
import { refresh, useResource } from '../api/live.ts';
import type { Role, Token, User } from '../api/model.ts';
import { change } from '../api/request.ts';
import { Dialog, Field } from '../parts/dialog.tsx';
import { Empty, Failure, Loaded, Page, Section } from '../parts/page.tsx';
import { Command, Time } from '../parts/small.tsx';
import { Link } from '../router.tsx';
import { useSession } from '../session.tsx';
import { useWords } from '../words/index.ts';
import { ConfigurationPart } from './configuration.tsx';
import { SHORTEST_PASSWORD } from './password.tsx';

const ROLES: Role[] = ['viewer', 'operator', 'administrator'];

export function SettingsPage({ part = 'users' }: { part?: string | undefined }) {
  const { t } = useWords();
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
      {may('administrator') || part === 'configuration' ? (
        parts[part]?.[1]
      ) : (
        <Empty title={t.settings.forAdministrators} />
      )}
    </Page>
  );
}

function Users() {
  const { t } = useWords();
  const { session } = useSession();
  const users = useResource<User[]>('/users');
  const [isAdding, setAdding] = useState(false);
  const [changing, setChanging] = useState<User | null>(null);
  const [deleting, setDeleting] = useState<User | null>(null);
  return (
    <Section
      title={t.settings.users}
      about={t.settings.usersAbout}
      actions={
        <button type="button" className="primary" onClick={() => setAdding(true)}>
          {t.settings.addUser}
        </button>
      }
    >
      <Loaded of={users}>
        {(all) =>
          all.length === 0 ? (
            <Empty title={t.settings.noUsers}>
              <p>{t.settings.noUsersNext}</p>
            </Empty>
          ) : (
            <ul className="lines">
              {all.map((user) => (
                <li key={user.name}>
                  <div>
                    <strong>{user.name}</strong>
                    <p>
                      {t.roles[user.role]}
                      {user.provider !== null && ` · ${t.settings.vouched(new URL(user.provider).host)}`}
                      {user.disabled && ` · ${t.settings.isShutOut}`}
                    </p>
                  </div>
                  <span>
                    {t.settings.lastSeen} <Time at={user.lastSeenAt} none={t.never} />
                  </span>
                  {user.provider === null && (
                    <button type="button" onClick={() => setChanging(user)} aria-label={`${t.change}: ${user.name}`}>
                      {t.change}
                    </button>
                  )}
                  {user.name !== session.user && <ShutOut user={user} />}
                  {user.name !== session.user && (
                    <button
                      type="button"
                      className="dangerous"
                      onClick={() => setDeleting(user)}
                      aria-label={`${t.delete}: ${user.name}`}
                    >
                      {t.delete}
                    </button>
                  )}
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
      {(isAdding || changing) && (
        <UserDialog
          user={changing}
          isFirst={users.data?.length === 0}
          onClose={() => {
            setAdding(false);
            setChanging(null);
          }}
        />
      )}
      {deleting && (
        <Dialog
          title={t.settings.deleteUser(deleting.name)}
          confirm={deleting.name}
          action={t.delete}
          onClose={() => setDeleting(null)}
          onDo={async () => {
            await change('DELETE', `/users/${encodeURIComponent(deleting.name)}`);
            await refresh('/users', '/tokens');
          }}
        >
          <p>{t.settings.deleteUserLoss}</p>
        </Dialog>
      )}
    </Section>
  );
}

/** Keeps somebody out for a while; everything else about the user stays. */
function ShutOut({ user }: { user: User }) {
  const { t } = useWords();
  const action = user.disabled ? t.settings.letIn : t.settings.shutOut;
  const [problem, setProblem] = useState<Error | null>(null);
  const turn = async (): Promise<void> => {
    try {
      await change('PUT', `/users/${encodeURIComponent(user.name)}`, { disabled: !user.disabled });
      setProblem(null);
      await refresh('/users');
    } catch (failure) {
      setProblem(failure as Error);
    }
  };
  return (
    <>
      <button type="button" onClick={() => void turn()} aria-label={`${action}: ${user.name}`}>
        {action}
      </button>
      {problem && <Failure problem={problem} />}
    </>
  );
}

/** @param isFirst it is for the owner, who must be able to come back and manage the rest */
export function UserDialog({ user, isFirst, onClose }: { user: User | null; isFirst: boolean; onClose: () => void }) {
  const { t } = useWords();
  const [name, setName] = useState(user?.name ?? '');
  const [role, setRole] = useState<Role>(user?.role ?? (isFirst ? 'administrator' : 'viewer'));
  const [password, setPassword] = useState('');
  const isLongEnough = password.length >= SHORTEST_PASSWORD || (user !== null && password === '');
  return (
    <Dialog
      title={user ? t.settings.changeUser(user.name) : t.settings.addUser}
      action={t.save}
      isReady={name !== '' && isLongEnough}
      onClose={onClose}
      onDo={async () => {
        await (user
          ? change('PUT', `/users/${encodeURIComponent(name)}`, { role, ...(password ? { password } : {}) })
          : change('POST', '/users', { name, role, password }));
        await refresh('/users');
      }}
    >
      {!user && (
        <Field label={t.name}>
          {(id) => (
            <input id={id} value={name} required autoComplete="off" onChange={(event) => setName(event.target.value)} />
          )}
        </Field>
      )}
      <RoleField value={role} onChange={setRole} />
      <Field
        label={t.signIn.password}
        hint={user ? t.settings.passwordStays : t.settings.passwordHint(SHORTEST_PASSWORD)}
      >
        {(id, about) => (
          <input
            id={id}
            aria-describedby={about}
            type="password"
            value={password}
            autoComplete="new-password"
            onChange={(event) => setPassword(event.target.value)}
          />
        )}
      </Field>
    </Dialog>
  );
}

function RoleField({ value, onChange }: { value: Role; onChange: (role: Role) => void }) {
  const { t } = useWords();
  return (
    <Field label={t.settings.role} hint={t.settings.rolesAbout[value]}>
      {(id, about) => (
        <select id={id} aria-describedby={about} value={value} onChange={(event) => onChange(event.target.value as Role)}>
          {ROLES.map((role) => (
            <option key={role} value={role}>
              {t.roles[role]}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

function Tokens() {
  const { t } = useWords();
  const tokens = useResource<Token[]>('/tokens');
  const [isMaking, setMaking] = useState(false);
  const [made, setMade] = useState<Token | null>(null);
  const [deleting, setDeleting] = useState<Token | null>(null);
  return (
    <Section
      title={t.settings.tokens}
      about={t.settings.tokensAbout}
      actions={
        <button type="button" className="primary" onClick={() => setMaking(true)}>
          {t.settings.makeToken}
        </button>
      }
    >
      {made?.secret && (
        <div className="once" role="status">
          <strong>{t.settings.secret(made.name)}</strong>
          <Command text={made.secret} />
        </div>
      )}
      <Loaded of={tokens}>
        {(all) =>
          all.length === 0 ? (
            <Empty title={t.settings.noTokens}>
              <p>{t.settings.noTokensNext}</p>
            </Empty>
          ) : (
            <ul className="lines">
              {all.map((token) => (
                <li key={token.id}>
                  <div>
                    <strong>{token.name}</strong>
                    <p>
                      {t.roles[token.role]}
                      {token.scopes.length > 0 && ` · ${t.settings.onlyFor(token.scopes.join(', '))}`}
                    </p>
                  </div>
                  <span>
                    {t.settings.lastUsed} <Time at={token.lastUsedAt} none={t.never} />
                  </span>
                  <span>
                    {t.settings.expires} <Time at={token.expiresAt} />
                  </span>
                  <button
                    type="button"
                    className="dangerous"
                    onClick={() => setDeleting(token)}
                    aria-label={`${t.delete}: ${token.name}`}
                  >
                    {t.delete}
                  </button>
                </li>
              ))}
            </ul>
          )
        }
      </Loaded>
      {isMaking && <MakeToken onClose={() => setMaking(false)} onMade={setMade} />}
      {deleting && (
        <Dialog
          title={t.settings.deleteToken(deleting.name)}
          confirm={deleting.name}
          action={t.delete}
          onClose={() => setDeleting(null)}
          onDo={async () => {
            await change('DELETE', `/tokens/${encodeURIComponent(deleting.id)}`);
            await refresh('/tokens');
          }}
        >
          <p>{t.settings.deleteTokenLoss}</p>
        </Dialog>
      )}
    </Section>
  );
}

const DAYS = [1, 30, 90, 365];

function MakeToken({ onClose, onMade }: { onClose: () => void; onMade: (token: Token) => void }) {
  const { t } = useWords();
  const [name, setName] = useState('');
  const [role, setRole] = useState<Role>('viewer');
  const [paths, setPaths] = useState('');
  const [days, setDays] = useState(90);
  const mayAll = role === 'administrator';
  return (
    <Dialog
      title={t.settings.makeToken}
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
      <Field label={t.name} hint={t.settings.tokenNameHint}>
        {(id, about) => (
          <input id={id} aria-describedby={about} value={name} required onChange={(event) => setName(event.target.value)} />
        )}
      </Field>
      <RoleField value={role} onChange={setRole} />
      <Field label={t.settings.scopes} hint={mayAll ? t.settings.scopesNot : t.settings.scopesHint}>
        {(id, about) => (
          <input
            id={id}
            aria-describedby={about}
            value={mayAll ? '' : paths}
            disabled={mayAll}
            spellCheck={false}
            onChange={(event) => setPaths(event.target.value)}
          />
        )}
      </Field>
      <Field label={t.settings.expires}>
        {(id) => (
          <select id={id} value={days} onChange={(event) => setDays(Number(event.target.value))}>
            {DAYS.map((each) => (
              <option key={each} value={each}>
                {t.days(each)}
              </option>
            ))}
          </select>
        )}
      </Field>
    </Dialog>
  );
}
