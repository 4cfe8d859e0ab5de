import { useState } from 'react';
import { refresh } from '../api/live.ts';
import { change } from '../api/request.ts';
import type { Closing } from '../components/dialog.tsx';
import { Dialog, TextField } from '../components/dialog.tsx';
import { useMessages } from '../messages/index.ts';

export const MIN_PASSWORD_LENGTH = 12;

/** Changes the current user's password and ends all their sessions, including any opened with a leaked password. */
export function ChangePassword({ onClose }: Closing) {
  const { t } = useMessages();
  const [current, setCurrent] = useState('');
  const [next, setNext] = useState('');
  return (
    <Dialog
      title={t.password.change}
      action={t.password.change}
      isReady={current !== '' && next.length >= MIN_PASSWORD_LENGTH}
      onClose={onClose}
      onDo={async () => {
        await change('PUT', '/session/password', { currentPassword: current, password: next });
        await refresh('/'); // leads to the sign-in page
      }}
    >
      <p>{t.password.about}</p>
      <TextField
        label={t.password.current}
        type="password"
        autoComplete="current-password"
        value={current}
        onChange={setCurrent}
      />
      <TextField
        label={t.password.next}
        hint={t.settings.passwordHint(MIN_PASSWORD_LENGTH)}
        type="password"
        autoComplete="new-password"
        value={next}
        onChange={setNext}
      />
    </Dialog>
  );
}
