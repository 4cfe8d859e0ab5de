import { useEffect, useState } from 'react';
import type { Method } from './request.ts';
import { change } from './request.ts';

const TYPING_MILLIS = 300;

interface Known<T> {
  /** The latest response, retained during typing and after failures. */
  answer?: T;
  /** The request body that produced the response. */
  asked?: unknown;
  problem?: Error;
}

/**
 * Sends a read-only request, such as a dry run, whenever typing pauses. Outdated responses are dropped.
 *
 * @param path relative to /api/v1, or null to send nothing
 */
export function usePreview<T>(method: Method, path: string | null, body?: unknown) {
  const [round, setRound] = useState(0);
  const question = JSON.stringify({ method, path, body, round });
  const [known, setKnown] = useState<Known<T> & { of?: string }>({});
  useEffect(() => {
    const asked = JSON.parse(question) as { method: Method; path: string | null; body?: unknown };
    let isOutdated = false;
    const ask = async (): Promise<void> => {
      try {
        const answer = asked.path === null ? null : await change<T>(asked.method, asked.path, asked.body);
        setKnown((before) => (isOutdated || answer === null ? before : { answer, asked: asked.body, of: question }));
      } catch (problem) {
        setKnown((before) => (isOutdated ? before : { ...before, problem: problem as Error, of: question }));
      }
    };
    const soon = window.setTimeout(() => void ask(), TYPING_MILLIS);
    return () => {
      isOutdated = true;
      window.clearTimeout(soon);
    };
  }, [question]);
  const isCurrent = known.of === question;
  return {
    ...known,
    problem: isCurrent ? known.problem : undefined,
    isCurrent,
    askAgain: () => setRound((last) => last + 1),
  };
}
