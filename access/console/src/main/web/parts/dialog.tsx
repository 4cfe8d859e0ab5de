import type { FormEvent, ReactNode } from 'react';
import { useId, useLayoutEffect, useRef, useState } from 'react';
import { createPortal } from 'react-dom';
import { useSession } from '../session.tsx';
import { useWords } from '../words/index.ts';
import { Failure } from './page.tsx';

interface OpenerProps {
  label: string;
  /** What it is for, where several such buttons stand on a page. */
  of?: string;
  style?: 'primary' | 'dangerous' | undefined;
  dialog: (onClose: () => void) => ReactNode;
}

/** A button that opens a dialog. Viewers change nothing, so they do not see it. */
export function Opener({ label, of, style, dialog }: OpenerProps) {
  const [isOpen, setOpen] = useState(false);
  return (
    useSession().may('operator') && (
      <>
        <button type="button" className={style} aria-label={of && `${label}: ${of}`} onClick={() => setOpen(true)}>
          {label}
        </button>
        {isOpen && dialog(() => setOpen(false))}
      </>
    )
  );
}

interface DialogProps {
  title: string;
  /** What the button that does it says. */
  action: string;
  children: ReactNode;
  /** The name of what will be lost. It has to be typed, so that nobody destroys a thing by habit. */
  confirm?: string | undefined;
  isReady?: boolean;
  isWide?: boolean;
  /** Done when what it returns is; what it throws is shown here. */
  onDo: () => Promise<unknown>;
  onClose: () => void;
}

/** Asks before something is done, and stays when it could not be. */
export function Dialog(props: DialogProps) {
  const { title, action, children, confirm, isReady = true, isWide, onDo, onClose } = props;
  const { t } = useWords();
  const dialog = useRef<HTMLDialogElement>(null);
  const [problem, setProblem] = useState<Error | null>(null);
  const [isBusy, setBusy] = useState(false);
  const [typed, setTyped] = useState('');
  const titleId = useId();

  useLayoutEffect(() => {
    const shown = dialog.current;
    shown?.showModal();
    return () => shown?.close(); // which gives the focus back to whatever opened it
  }, []);

  const submit = async (event: FormEvent): Promise<void> => {
    event.preventDefault();
    setBusy(true);
    setProblem(null);
    try {
      await onDo();
      onClose();
    } catch (failure) {
      setProblem(failure as Error);
    } finally {
      setBusy(false);
    }
  };

  // Outside the list or header of its button, whose styles it must not inherit.
  return createPortal(
    <dialog
      ref={dialog}
      aria-labelledby={titleId}
      className={isWide ? 'wide' : ''}
      // While one develops, React closes and opens it once more: nobody has closed what is open.
      onClose={() => {
        if (dialog.current?.open === false) {
          onClose();
        }
      }}
    >
      <form onSubmit={(event) => void submit(event)}>
        <h2 id={titleId}>{title}</h2>
        {children}
        {confirm !== undefined && <TextField label={t.typeName(confirm)} value={typed} onChange={setTyped} />}
        {problem && <Failure problem={problem} />}
        <footer className="actions">
          <button type="button" onClick={onClose}>
            {t.cancel}
          </button>
          <button
            type="submit"
            className={confirm === undefined ? 'primary' : 'dangerous'}
            disabled={!isReady || isBusy || (confirm ?? typed) !== typed}
          >
            {isBusy ? t.working : action}
          </button>
        </footer>
      </form>
    </dialog>,
    document.body,
  );
}

interface FieldProps {
  label: string;
  hint?: ReactNode;
  mistake?: string | null | undefined;
  children: (id: string, about: string) => ReactNode;
}

export function Field({ label, hint, mistake, children }: FieldProps) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {children(id, `${id}-about`)}
      <p id={`${id}-about`} className={mistake ? 'mistake' : 'hint'}>
        {mistake ?? hint}
      </p>
    </div>
  );
}

interface InputProps<T> {
  label: string;
  value: T;
  onChange: (value: T) => void;
}

export function TextField({ value, onChange, ...field }: InputProps<string> & Omit<FieldProps, 'children'>) {
  return (
    <Field {...field}>
      {(id, about) => (
        <input id={id} aria-describedby={about} value={value} autoComplete="off" spellCheck={false} onChange={(event) => onChange(event.target.value)} />
      )}
    </Field>
  );
}

/** @param of each value with its label */
export function Choice({ label, value, onChange, of }: InputProps<string> & { of: [string, string][] }) {
  return (
    <Field label={label}>
      {(id) => (
        <select id={id} value={value} onChange={(event) => onChange(event.target.value)}>
          {of.map(([each, text]) => (
            <option key={each} value={each}>
              {text}
            </option>
          ))}
        </select>
      )}
    </Field>
  );
}

export function Check({ label, value, onChange }: InputProps<boolean>) {
  return (
    <label className="check">
      <input type="checkbox" checked={value} onChange={(event) => onChange(event.target.checked)} />
      {label}
    </label>
  );
}
