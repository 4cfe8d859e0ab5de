import type { Task } from './api/model.ts';
import type { Messages } from './messages/index.ts';

/** Display names for the machine-readable verbs and objects of audit records and tasks. */

const BEGIN = 'begin.';

export const isIntent = (verb: string): boolean => verb.startsWith(BEGIN);

/** Returns the display name of a verb such as `volume.rollback`, or the verb itself if it has none. */
export function actionName(verb: string, t: Messages): string {
  return isIntent(verb) ? t.audit.begun(actionName(verb.slice(BEGIN.length), t)) : (t.verbs[verb] ?? verb);
}

const COLLECTIONS = new Set(
  `audit channels configuration growth-rules holds links migrations nodes policies pools replicas repositories reports session silences snapshots systems tasks tokens trash users
  versions volumes`.split(/\s+/),
);
const UUID = /^[\da-zA-Z]{6,8}(-[\da-zA-Z]{4,6}){4,6}-?[\da-zA-Z]*$/;

/** Extracts the names from a path: `volumes/mail/rollback` gives mail. Unnamed objects and the default system appear only in the details. */
export function named(object: string): string {
  const segments = object.split('/');
  const names = COLLECTIONS.has(segments[0] ?? '')
    ? segments.filter((_, place) => place % 2 === 1 && !(place === 1 && object.startsWith('systems/local/')))
    : [object];
  return names.filter((name) => !name.split(/, /).every((part) => UUID.test(part))).join(' / ');
}

/** The server searches the stored records, so each term also stands for the verbs and results that are shown with it. */
export function searchTerms(text: string, t: Messages): string {
  const shown = Object.entries({ ...t.verbs, ...t.results });
  const storedAs = (term: string): string[] =>
    shown.filter(([, label]) => label?.toLowerCase().includes(term.toLowerCase())).map(([stored]) => stored);
  return text
    .trim()
    .split(/\s+/)
    .map((term) => [term, ...storedAs(term)].join('|'))
    .join(' ');
}

/** The name of a record's object. A key or file is addressed by its ID, and named by the record's values. */
export function nameIn({
  object,
  before,
  after,
}: {
  object: string;
  before: Record<string, string>;
  after: Record<string, string>;
}): string {
  const values = { ...before, ...after };
  const name = /\/(files|keys)\/[^/]+/.test(object) ? (values['path'] ?? values['name']) : undefined;
  return name ?? named(object);
}

export function titleOf(task: Task, t: Messages): string {
  return [actionName(task.verb, t), named(task.object)].filter(Boolean).join(t.marks.colon);
}
