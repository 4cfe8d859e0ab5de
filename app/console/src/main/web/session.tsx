import type { ReactNode } from 'react';
import { createContext, useContext, useEffect, useMemo, useState } from 'react';
import { listen } from './api/events.ts';
import { forget } from './api/live.ts';
import type { Role, Schemas, Session } from './api/model.ts';
import { Problem, change, get, onSignedOut, signWith } from './api/request.ts';
import { useMessages } from './messages/index.ts';
import { go, segments, to } from './router.tsx';

/** The current user's session and permissions. */

const RANKS: Record<Role, number> = { viewer: 0, operator: 1, administrator: 2 };

interface Signed {
  session: Session;
  may: (role: Role) => boolean;
  leave: () => Promise<void>;
}

const Context = createContext<Signed | null>(null);

export function useSession(): Signed {
  const signed = useContext(Context);
  if (!signed) {
    throw new Error('only those who are signed in see this page');
  }
  return signed;
}

type State = { is: 'asking' } | { is: 'in'; session: Session } | { is: 'out'; problem: Error | null };

interface Gate {
  /** Rendered when no user is signed in. */
  signIn: (enter: (body: SignIn) => Promise<void>, problem: Error | null) => ReactNode;
  children: ReactNode;
}

export type SignIn =
  | { user: string; password: string }
  | { link: string }
  | { provider: { state: string; code: string | null; error: string | null } };

/** The storage key for the page to return to after provider sign-in. */
const PLACE = 'lumeo-place';

/** Redirects to the identity provider, which returns to /log-in with an authorization code. */
export async function leaveForProvider(): Promise<void> {
  const { address } = await change<Schemas['OidcLoginRedirect']>('POST', '/session/provider');
  sessionStorage.setItem(PLACE, to(...segments(location.pathname)));
  location.assign(address);
}

export function SessionGate({ signIn, children }: Gate) {
  const [state, setState] = useState<State>({ is: 'asking' });

  const enter = async (body: SignIn): Promise<void> => setState(await enterBy(body));

  useEffect(() => {
    onSignedOut(() => {
      forget(); // the next user may have fewer permissions
      setState((now) => (now.is === 'in' ? { is: 'out', problem: null } : now));
    });
    void firstState().then(setState);
  }, []);

  const isIn = state.is === 'in';
  useEffect(() => (isIn ? listen() : undefined), [isIn]);

  const signed = useMemo<Signed | null>(
    () =>
      state.is === 'in'
        ? {
            session: state.session,
            may: (role) => RANKS[state.session.role] >= RANKS[role],
            leave: async () => {
              const { address } = await change<Schemas['LogoutResponse']>('DELETE', '/session');
              forget();
              if (address === null) {
                setState({ is: 'out', problem: null });
              } else {
                location.assign(address); // signs out at the provider, and comes back
              }
            },
          }
        : null,
    [state],
  );

  if (state.is === 'asking') {
    return null;
  }
  return signed ? (
    <Context.Provider value={signed}>{children}</Context.Provider>
  ) : (
    signIn(enter, state.is === 'out' ? state.problem : null)
  );
}

let first: Promise<State> | undefined;

/** Runs once regardless of React remounts, because a login link is single-use. */
function firstState(): Promise<State> {
  first ??= findSession();
  return first;
}

async function findSession(): Promise<State> {
  const body = broughtAlong();
  try {
    return await enterBy(body);
  } catch (failure) {
    const isNobody = body === null && failure instanceof Problem && failure.status === 401;
    const out: State = { is: 'out', problem: isNobody ? null : (failure as Error) };
    // A user who reopens the login link usually still has its session.
    return body !== null && 'link' in body ? enterBy(null).catch(() => out) : out;
  }
}

async function enterBy(body: SignIn | null): Promise<State> {
  const session = body === null ? await get<Session>('/session') : await change<Session>('POST', '/session', body);
  signWith(session.csrf);
  return { is: 'in', session };
}

/** Extracts single-use credentials from the URL and removes them so that they are not copied. */
function broughtAlong(): SignIn | null {
  const query = new URLSearchParams(location.search);
  const link = query.get('link');
  if (link !== null) {
    go(location.pathname, 'replace');
    return { link };
  }
  const state = query.get('state');
  if (location.pathname === '/log-in' && state !== null) {
    go(sessionStorage.getItem(PLACE) ?? '/', 'replace');
    return { provider: { state, code: query.get('code'), error: query.get('error') } };
  }
  return null;
}

/** Returns a function that names an actor of the audit log for people. The server's own user also has a login name. */
export function useActorLabel(): (actor: string) => string {
  const { t } = useMessages();
  const { owner } = useSession().session;
  return (actor) => (actor === owner.actor ? owner.name + t.marks.aside(actor) : actor);
}
