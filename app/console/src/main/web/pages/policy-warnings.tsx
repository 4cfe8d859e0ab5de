import type { Policy } from '../api/model.ts';
import { change } from '../api/request.ts';
import { State } from '../components/widgets.tsx';
import { localized } from '../server-text.ts';
import { useMessages } from '../messages/index.ts';
import { store } from '../store.ts';

/** The response to the last edit. Only it has warnings, and they must outlast the dialog. */
const edited = store<Policy | null>(null);

/** Adds or changes a policy, and keeps the warnings for its page. */
export async function editPolicy(method: 'POST' | 'PATCH', path: string, body: unknown): Promise<Policy> {
  const policy = await change<Policy>(method, path, body);
  edited.set(policy);
  return policy;
}

export function PolicyWarnings({ policy }: { policy: string }) {
  const { t, language } = useMessages();
  const last = edited.useValue();
  return (last?.id === policy ? last.warnings : [])
    .map((warning) => localized(warning, language))
    .map(({ text, lang }) => (
      <p key={text} className="calm" role="status">
        <State tone="warning">{t.severities.warning}</State> <span lang={lang}>{text}</span>
      </p>
    ));
}
