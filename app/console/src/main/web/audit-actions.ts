import type { Task } from './api/model.ts';
import type { Messages } from './messages/index.ts';

/** What was done and to what, in words: the record and the tasks say it as programs do. */

const BEGIN = 'begin.';

/** `volume.rollback` as people say it; a verb that nobody has words for says itself. */
export function actionName(verb: string, t: Messages): string {
  return verb.startsWith(BEGIN) ? t.audit.begun(actionName(verb.slice(BEGIN.length), t)) : (t.verbs[verb] ?? verb);
}

const COLLECTIONS = new Set(
  `audit configuration holds links migrations nodes policies pools reports session silences snapshots systems tasks tokens trash users
  versions volumes`.split(/\s+/),
);
const UUID = /^[\da-zA-Z]{6,8}(-[\da-zA-Z]{4,6}){4,6}-?[\da-zA-Z]*$/;

/** The names in an address: `volumes/mail/rollback` is about mail. What has no name is left to the details. */
export function named(object: string): string {
  const segments = object.split('/');
  const names = COLLECTIONS.has(segments[0] ?? '') ? segments.filter((_, place) => place % 2 === 1) : [object];
  return names.filter((name) => !UUID.test(name)).join(' / ');
}

export function titleOf(task: Task, t: Messages): string {
  return [actionName(task.verb, t), named(task.object)].filter(Boolean).join(': ');
}
