import type { FormEvent } from 'react';
import { useEffect, useState } from 'react';
import { get } from './api/request.ts';
import { Field } from './parts/dialog.tsx';
import { Failure } from './parts/page.tsx';
import { Command } from './parts/small.tsx';
import type { SignIn as Body } from './session.tsx';
import { leaveForProvider } from './session.tsx';
import { useWords } from './words/index.ts';

interface SignInProps {
  enter: (body: Body) => Promise<void>;
  problem: Error | null;
}

export function SignIn({ enter, problem: first }: SignInProps) {
  const { t } = useWords();
  const [user, setUser] = useState('');
  const [password, setPassword] = useState('');
  const [problem, setProblem] = useState(first);
  const [isBusy, setBusy] = useState(false);

  const provider = useProvider();

  const attempt = async (signIn: () => Promise<void>): Promise<void> => {
    setBusy(true);
    try {
      await signIn();
    } catch (failure) {
      setProblem(failure as Error);
      setBusy(false);
    }
  };
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    void attempt(async () => enter({ user, password }));
  };

  return (
    <main className="sign-in">
      <form onSubmit={submit}>
        <Mark />
        <h1>{t.signIn.title}</h1>
        {problem && <Failure problem={problem} />}
        <Field label={t.signIn.user}>
          {(id) => (
            <input
              id={id}
              value={user}
              autoComplete="username"
              autoCapitalize="none"
              spellCheck={false}
              required
              onChange={(event) => setUser(event.target.value)}
            />
          )}
        </Field>
        <Field label={t.signIn.password}>
          {(id) => (
            <input
              id={id}
              type="password"
              value={password}
              autoComplete="current-password"
              required
              onChange={(event) => setPassword(event.target.value)}
            />
          )}
        </Field>
        <button type="submit" className="primary" disabled={isBusy}>
          {isBusy ? t.working : t.signIn.action}
        </button>
        {provider !== null && (
          <button type="button" disabled={isBusy} onClick={() => void attempt(leaveForProvider)}>
            {t.signIn.with(provider)}
          </button>
        )}
        <p className="hint">{t.signIn.first}</p>
        <Command text="lumeo login" />
      </form>
    </main>
  );
}

/** By whom people can sign in without a password, if there is anybody. */
function useProvider(): string | null {
  const [name, setName] = useState<string | null>(null);
  useEffect(() => {
    get<{ name: string | null }>('/session/provider').then(
      (provider) => setName(provider.name),
      () => setName(null), // passwords are still asked for, and whoever tries one is told what is wrong
    );
  }, []);
  return name;
}

/** Blocks, one of them shared: the pool in a nutshell. */
export function Mark() {
  return (
    <svg className="mark-of-lumeo" viewBox="0 0 20 20" aria-hidden="true">
      <rect x="1" y="1" width="8" height="8" rx="1.5" />
      <rect x="1" y="11" width="8" height="8" rx="1.5" />
      <rect x="11" y="11" width="8" height="8" rx="1.5" className="faint" />
    </svg>
  );
}
