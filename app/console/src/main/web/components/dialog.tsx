import type { FormEvent, InputHTMLAttributes, ReactNode } from 'react';
import { useId, useLayoutEffect, useRef, useState } from 'react';
import { createPortal } from 'react-dom';
import type { Role } from '../api/model.ts';
import { useSession } from '../session.tsx';
import { useMessages } from '../messages/index.ts';
import type { ButtonProps } from './action.tsx';
import { useAction } from './action.tsx';

export interface Closing {
  onClose: () => void;
}

interface OpenerProps extends ButtonProps {
  needs?: Role;
  dialog: (onClose: () => void) => ReactNode;
}

/** A button that opens a dialog. It is hidden from viewers unless `needs` allows that role. */
export function Opener({ label, of, style, needs = 'operator', dialog }: OpenerProps) {
  const { t } = useMessages();
  const [isOpen, setOpen] = useState(false);
  return (
    useSession().may(needs) && (
      <>
        <button
          type="button"
          className={style}
          aria-label={of && `${label}${t.marks.colon}${of}`}
          onClick={() => setOpen(true)}
        >
          {label}
        </button>
        {isOpen && dialog(() => setOpen(false))}
      </>
    )
  );
}

interface DialogProps extends Closing {
  title: string;
  /** The label of the submit button. */
  action: string;
  children: ReactNode;
  /** The name that the user must type to confirm a destructive action. */
  confirm?: string | undefined;
  isReady?: boolean;
  isWide?: boolean;
  /** Runs the action. The dialog awaits the promise and displays any error. */
  onDo: () => Promise<unknown>;
}

/** A name as it looks: nobody can tell or type its kinds of spaces, or how its accents are composed. */
const asTyped = (name: string): string =>
  name
    .normalize('NFKC')
    .replace(/\p{Cf}/gu, '')
    .replace(/\s+/g, ' ')
    .trim();

/** A confirmation dialog that stays open if the action fails. */
export function Dialog(props: DialogProps) {
  const { title, action, children, confirm, isReady = true, isWide, onDo, onClose } = props;
  const { t } = useMessages();
  const dialog = useRef<HTMLDialogElement>(null);
  const { run, isBusy, failure } = useAction();
  const [typed, setTyped] = useState('');
  const titleId = useId();

  useLayoutEffect(() => {
    const shown = dialog.current;
    shown?.showModal();
    return () => shown?.close(); // returns the focus to the opener
  }, []);

  const submit = (event: FormEvent): void => {
    event.preventDefault();
    run(() => onDo().then(onClose));
  };

  // Use a portal so that the dialog does not inherit styles from its button's container.
  return createPortal(
    <dialog
      ref={dialog}
      aria-labelledby={titleId}
      className={isWide ? 'wide' : ''}
      // In development, React closes and reopens the dialog. Ignore the event if it is still open.
      onClose={() => {
        if (dialog.current?.open === false) {
          onClose();
        }
      }}
    >
      <form onSubmit={submit}>
        <h2 id={titleId}>{title}</h2>
        {children}
        {confirm !== undefined && <TextField label={t.typeName(confirm)} value={typed} onChange={setTyped} />}
        {failure}
        <footer className="actions">
          <button type="button" onClick={onClose}>
            {isBusy ? t.close : t.cancel}
          </button>
          <button
            type="submit"
            className={confirm === undefined ? 'primary' : 'dangerous'}
            disabled={!isReady || isBusy || (confirm !== undefined && asTyped(confirm) !== asTyped(typed))}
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
  error?: string | null | undefined;
  children: (id: string, about: string) => ReactNode;
}

function Field({ label, hint, error, children }: FieldProps) {
  const id = useId();
  return (
    <div className="field">
      <label htmlFor={id}>{label}</label>
      {children(id, `${id}-about`)}
      <p id={`${id}-about`} className={error ? 'error' : 'hint'}>
        {error ?? hint}
      </p>
    </div>
  );
}

interface InputProps<T> extends Omit<FieldProps, 'children'> {
  value: T;
  onChange: (value: T) => void;
}

type Attributes = Omit<InputHTMLAttributes<HTMLInputElement>, 'value' | 'onChange'>;

export function TextField({ label, hint, error, onChange, ...input }: InputProps<string> & Attributes) {
  return (
    <Field label={label} hint={hint} error={error}>
      {(id, about) => (
        <input
          id={id}
          aria-describedby={about}
          autoComplete="off"
          spellCheck={false}
          {...input}
          onChange={(event) => onChange(event.target.value)}
        />
      )}
    </Field>
  );
}

/**
 * A select field. A value that is no longer a choice shows as empty; a browser would show the first choice.
 *
 * @param of the values and their labels
 */
export function Choice<T extends string | number>({
  value,
  onChange,
  of,
  ...field
}: InputProps<T> & { of: [T, string][] }) {
  return (
    <Field {...field}>
      {(id, about) => (
        <select
          id={id}
          aria-describedby={about}
          value={value}
          onChange={(event) => onChange(of[event.target.selectedIndex]?.[0] ?? value)}
        >
          {of.map(([each, text]) => (
            <option key={each} value={each}>
              {text}
            </option>
          ))}
          {!of.some(([each]) => each === value) && <option value={value}>–</option>}
        </select>
      )}
    </Field>
  );
}

/** A file chooser that reports the file's text, or null if none is chosen. */
export function TextFileField({ onChange, ...field }: Omit<InputProps<string | null>, 'value'>) {
  const read = async (file: File | undefined): Promise<void> => onChange(file ? await file.text() : null);
  return (
    <Field {...field}>
      {(id, about) => (
        <input id={id} aria-describedby={about} type="file" onChange={(event) => void read(event.target.files?.[0])} />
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
