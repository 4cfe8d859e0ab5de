import type { ReactNode } from 'react';
import { Component, useEffect } from 'react';
import type { Resource } from '../api/live.ts';
import { Problem, Unreachable } from '../api/request.ts';
import { Link } from '../router.tsx';
import { localized, translate } from '../server-text.ts';
import { useMessages } from '../messages/index.ts';

interface PageProps {
  title: string;
  /** The parent page. */
  within?: { title: string; href: string };
  about?: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

export function Page({ title, within, about, actions, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · Lumeo`;
  }, [title]);
  return (
    <>
      <header className="page-head">
        <div>
          {within && (
            <Link href={within.href} className="within">
              {within.title}
            </Link>
          )}
          <h1>{title}</h1>
          {about && <p className="about">{about}</p>}
        </div>
        {actions && <div className="actions">{actions}</div>}
      </header>
      {children}
    </>
  );
}

interface SectionProps {
  title: string;
  about?: ReactNode;
  actions?: ReactNode;
  children: ReactNode;
}

export function Section({ title, about, actions, children }: SectionProps) {
  return (
    <section className="section" aria-label={title}>
      <header className="section-head">
        <h2>{title}</h2>
        {about && <p>{about}</p>}
        {actions && <div className="actions">{actions}</div>}
      </header>
      {children}
    </section>
  );
}

interface LoadedProps<T> {
  of: Resource<T>;
  /** Shown in place of an empty list. */
  empty?: ReactNode;
  children: (data: T) => ReactNode;
}

/** Renders a resource's data, a loading indicator or an error. */
export function Loaded<T>({ of, empty, children }: LoadedProps<T>) {
  const { t } = useMessages();
  if (of.data !== undefined) {
    return (
      <>
        {of.problem && <Failure problem={of.problem} retry={of.reload} isOld />}
        {empty && Array.isArray(of.data) && of.data.length === 0 ? empty : children(of.data)}
      </>
    );
  }
  if (of.problem) {
    return <Failure problem={of.problem} retry={of.reload} />;
  }
  return (
    <p className="loading" role="status">
      {t.loading}
    </p>
  );
}

/** A loaded list, with a `Line` for each item. */
export function Lines<T>({
  children,
  ...list
}: Omit<LoadedProps<T[]>, 'children'> & { children: (item: T) => ReactNode }) {
  return <Loaded {...list}>{(all) => <ul className="lines">{all.map(children)}</ul>}</Loaded>;
}

/** One item of a list, with its times and buttons as children. */
export function Line({ title, about, children }: { title: ReactNode; about: ReactNode; children: ReactNode }) {
  return (
    <li>
      <div>
        <strong>{title}</strong>
        <p>{about}</p>
      </div>
      {children}
    </li>
  );
}

interface FailureProps {
  problem: Error;
  retry?: () => unknown;
  /** Whether the data shown with the error is stale. */
  isOld?: boolean;
}

export function Failure({ problem, retry, isOld = false }: FailureProps) {
  const { t, language } = useMessages();
  const parts = problem instanceof Problem ? problem.messages.map((message) => localized(message, language).text) : [];
  const detail = parts.join(t.marks.semicolon) || problem.message;
  const summary = problem instanceof Problem && parts.length === 0 && translate('refusals', problem.code, language);
  const [title, meaning] =
    problem instanceof Unreachable
      ? [t.failure.unreachable, t.failure.unreachableAbout]
      : [
          problem instanceof Problem
            ? (translate('problems', `${problem.code}.title`, language) ?? problem.title)
            : t.failure.unexpected,
          detail,
        ];
  return (
    <div className="failure" role="alert">
      <strong>{title}</strong>
      {summary && <p>{summary}</p>}
      <p lang={summary ? 'en' : undefined}>{meaning}</p>
      {isOld && <p>{t.failure.old}</p>}
      {retry && (
        <button type="button" onClick={() => void retry()}>
          {t.failure.retry}
        </button>
      )}
    </div>
  );
}

/** An empty state with a suggested action. */
export function Empty({ title, about, action }: { title: string; about?: ReactNode; action?: ReactNode }) {
  return (
    <div className="empty">
      <strong>{title}</strong>
      {about && <p>{about}</p>}
      {action && <div className="actions">{action}</div>}
    </div>
  );
}

interface BoundaryProps {
  children: ReactNode;
  /** The fallback content; defaults to the error message. */
  instead?: ReactNode;
}

/** Confines a rendering error to its page, so that the rest of the console keeps working. */
export class Boundary extends Component<BoundaryProps, { error: Error | null }> {
  override state: { error: Error | null } = { error: null };

  static getDerivedStateFromError(error: Error): { error: Error } {
    return { error };
  }

  override render(): ReactNode {
    const { children, instead } = this.props;
    if (!this.state.error) {
      return children;
    }
    return instead === undefined ? (
      <Failure problem={this.state.error} retry={() => this.setState({ error: null })} />
    ) : (
      instead
    );
  }
}
