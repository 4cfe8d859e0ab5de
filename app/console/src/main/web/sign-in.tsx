import type { FormEvent } from 'react';
import { useEffect, useState } from 'react';
import type { Schemas } from './api/model.ts';
import { get } from './api/request.ts';
import { useAction } from './components/action.tsx';
import { TextField } from './components/dialog.tsx';
import { Command } from './components/widgets.tsx';
import type { SignIn as Body } from './session.tsx';
import { leaveForProvider } from './session.tsx';
import { useMessages } from './messages/index.ts';

interface SignInProps {
  enter: (body: Body) => Promise<void>;
  problem: Error | null;
}

export function SignIn({ enter, problem }: SignInProps) {
  const { t } = useMessages();
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const { run, isBusy, failure } = useAction(problem);
  const provider = useProvider();
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    run(() => enter({ user, password }));
  };

  return (
    <main className="sign-in">
      <form onSubmit={submit}>
        <Mark />
        <h1>{t.signIn.title}</h1>
        {failure}
        <TextField
          label={t.signIn.user}
          autoComplete="username"
          autoCapitalize="none"
          required
          value={user}
          onChange={setUser}
        />
        <TextField
          label={t.signIn.password}
          type="password"
          autoComplete="current-password"
          required
          value={password}
          onChange={setPassword}
        />
        <button type="submit" className="primary" disabled={isBusy}>
          {isBusy ? t.working : t.signIn.action}
        </button>
        {provider !== null && (
          <button type="button" disabled={isBusy} onClick={() => run(leaveForProvider)}>
            {t.signIn.with(provider)}
          </button>
        )}
        <p className="hint">{t.signIn.first}</p>
        <Command text="lumeo login" />
      </form>
    </main>
  );
}

/** Returns the name of the identity provider, if one is configured. */
function useProvider(): string | null {
  const [name, setName] = useState<string | null>(null);
  useEffect(() => {
    get<Schemas['OidcProviderView']>('/session/provider').then(
      (provider) => setName(provider.name),
      () => setName(null), // password sign-in stays available and reports its own errors
    );
  }, []);
  return name;
}

/** The logo: a few blocks, one of them shared. */
export function Mark() {
  return (
    <svg className="mark-of-lumeo" viewBox="0 0 20 20" aria-hidden="true">
      <rect x="1" y="1" width="8" height="8" rx="1.5" />
      <rect x="1" y="11" width="8" height="8" rx="1.5" />
      <rect x="11" y="11" width="8" height="8" rx="1.5" className="faint" />
    </svg>
  );
}
