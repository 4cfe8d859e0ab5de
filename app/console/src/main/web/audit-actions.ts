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
  const names = COLLECTIONS.has(segments[0] ?? '') ? segments.filter((_, place) => place % 2 === 1 && !(place === 1 && object.startsWith('systems/local/'))) : [object];
  return names.filter((name) => !name.split(/, /).every((part) => UUID.test(part))).join(' / ');
}

export function titleOf(task: Task, t: Messages): string {
  return [actionName(task.verb, t), named(task.object)].filter(Boolean).join(t.marks.colon);
}
