import { useResource } from '../api/live.ts';
import type { Schemas } from '../api/model.ts';
import { at } from '../storage.ts';
import { Command, Fact } from './widgets.tsx';

/** A task for the command line. Only the server knows how to spell it, and which options it needs there. */
interface Task {
  task:
    | 'export'
    | 'mount'
    | 'change-key'
    | 'migrate'
    | 'copy'
    | 'restore-file'
    | 'salvage-backup'
    | 'move-pool'
    | 'upload'
    | 'add-repository'
    | 'serve-pool';
  /** Omitted for a task of the server as a whole. */
  system?: string;
  name?: string;
  path?: string;
}

/** Shows the command for a task, as a fact if it has a label. Shows nothing if the server has no such command. */
export function Suggested({ label, task, system, name = '', path = '' }: Task & { label?: string }) {
  const query = new URLSearchParams({ task, name, path }).toString();
  const command = useResource<Schemas['SuggestedCommand']>(
    `${system === undefined ? '/command' : at(system, 'command')}?${query}`,
  ).data?.command;
  if (!command) {
    return null;
  }
  return label === undefined ? (
    <Command text={command} />
  ) : (
    <Fact name={label}>
      <Command text={command} />
    </Fact>
  );
}
