import { type SyntheticEvent, useState } from 'react';
import { describeError, signIn } from '../api.js';
import { Button } from '../ui/panel.js';
import ui from '../ui/ui.module.css';
import styles from './frame.module.css';
import { Logo } from './logo.js';

/** Returns the token in a text, which can be the whole line that `das token create` or `das env` prints. */
const findToken = (text: string): string =>
  /(?:echo |DAS_TOKEN=|Bearer )['"]?([^\s'";]+)/.exec(text)?.[1] ?? text.trim();

/** Asks for a token. `problem` is the reason why the ticket in a link was rejected, or why the session has ended. */
export function SignIn({ problem }: { readonly problem: string | undefined }) {
  const [failure, setError] = useState<string>();
  const error = failure ?? problem;
  const submit = async (event: SyntheticEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    const given = new FormData(event.currentTarget).get('token');
    const token = findToken(typeof given === 'string' ? given : '');
    if (token === '') return setError('The field has no token.');
    try {
      await signIn({ token });
    } catch (thrown) {
      setError(describeError(thrown));
    }
  };
  return (
    <main className={styles.signIn}>
      <form className={ui.panel} onSubmit={(event) => void submit(event)}>
        <Logo />
        <h1>Sign in</h1>
        <label htmlFor="token">Your token</label>
        <input
          id="token"
          name="token"
          type="password"
          className={ui.field}
          required
          autoFocus
          autoComplete="current-password"
          aria-describedby="token-help"
          aria-invalid={error !== undefined}
        />
        {error !== undefined && (
          <p role="alert" className={ui.failed}>
            {error}
          </p>
        )}
        <Button type="submit" strong>
          Sign in
        </Button>
        <p id="token-help" className={ui.quiet}>
          <code>das up</code> prints the name of the file that contains the token. <code>das open</code> opens this page
          without asking for the token.
        </p>
      </form>
    </main>
  );
}
