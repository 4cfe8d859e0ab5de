import type { ReactNode } from 'react';
import type { AlertText } from '../alert-text.ts';
import { alertText, commandIn } from '../alert-text.ts';
import type { Alert } from '../api/model.ts';
import { useWords } from '../words/index.ts';
import { Command } from './small.tsx';

/** What to tell of any alert, here and now. */
export function useAlertText(): (alert: Alert) => AlertText {
  const { t, language } = useWords();
  return (alert) => alertText(alert, t, language);
}

/** What is wrong, what that means, and what to do: commands to be copied, or sentences. */
export function Told({ text, children }: { text: AlertText; children?: ReactNode }) {
  return (
    <div>
      <strong>{text.title}</strong>
      {children}
      <p>{text.meaning}</p>
      {text.next.length > 0 && (
        <ul className="steps">
          {text.next.map((step) => (
            <li key={step}>
              <Step text={step} />
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}

function Step({ text }: { text: string }) {
  const found = commandIn(text);
  return found === null ? (
    text
  ) : (
    <>
      {found.sentence}
      <Command text={found.command} />
    </>
  );
}
