import { useMutation } from '@tanstack/react-query';
import { useEffect, useState } from 'react';
import { describeError, signOut, useSession, useSupport } from '../api.js';
import { useLive } from '../live/connection.js';
import { hasUnsentDraft } from '../submit/use-draft.js';
import { Dialog } from '../ui/dialog.js';
import { Button } from '../ui/panel.js';
import { Question } from '../ui/question.js';
import { switchTheme, useTheme } from '../ui/theme.js';
import ui from '../ui/ui.module.css';
import styles from './frame.module.css';
import { Logo } from './logo.js';
import { SearchDialog } from './search-dialog.js';

const pages = [
  { path: '', name: 'Cluster' },
  { path: 'jobs', name: 'Jobs' },
] as const;

/** The bar at the top of every page. */
export function Bar({ page }: { readonly page: string }) {
  const canSubmit = useSupport('POST /v1/jobs');
  const session = useSession().data;
  const [isSearching, setSearching] = useState(false);
  useEffect(() => {
    const open = (event: KeyboardEvent): void => {
      if (event.key.toLowerCase() !== 'k' || !(event.ctrlKey || event.metaKey)) return;
      event.preventDefault();
      setSearching(true);
    };
    window.addEventListener('keydown', open);
    return () => window.removeEventListener('keydown', open);
  }, []);
  return (
    <header className={styles.bar}>
      <a className={styles.brand} href="#/" aria-label="DAS Node, cluster">
        <Logo />
        <span>DAS Node</span>
      </a>
      <nav aria-label="Pages">
        {pages.map(({ path, name }) => (
          <a key={path} href={`#/${path}`} aria-current={path === page ? 'page' : undefined}>
            {name}
          </a>
        ))}
      </nav>
      <button
        type="button"
        className={styles.search}
        aria-label="Find a job or node"
        aria-keyshortcuts="Control+K"
        onClick={() => setSearching(true)}
      >
        <svg width="16" height="16" viewBox="0 0 16 16" aria-hidden="true" fill="none" stroke="currentColor">
          <circle cx="7" cy="7" r="4.5" strokeWidth="1.6" />
          <path d="m10.5 10.5 3.5 3.5" strokeWidth="1.6" strokeLinecap="round" />
        </svg>
        <span>Find a job or node</span>
        <kbd>Ctrl K</kbd>
      </button>
      <LiveMark />
      <ThemeButton />
      {session && session.tokenId !== 'cluster' && <span className={ui.quiet}>{session.user}</span>}
      <SignOutButton />
      {canSubmit && page !== 'submit' && (
        <a className={`${ui.button} ${ui.strong} ${styles.submit}`} href="#/submit">
          Submit<span>&nbsp;a job</span>
        </a>
      )}
      {isSearching && <SearchDialog onClose={() => setSearching(false)} />}
    </header>
  );
}

function LiveMark() {
  const { state = 'connecting', isBusAway = false } = useLive('connection') ?? {};
  const node = useSession().data?.node;
  const words = { connecting: 'Connecting', live: 'Live', lost: isBusAway ? 'No new data' : 'Not connected' }[state];
  return (
    <span className={styles.live} data-state={state}>
      <i aria-hidden="true" />
      <span>
        {words}
        {node !== undefined && <em>{state === 'live' || isBusAway ? ` from ${node}` : ` to ${node}`}</em>}
      </span>
    </span>
  );
}

function ThemeButton() {
  const next = useTheme() === 'dark' ? 'light' : 'dark';
  return (
    <Button
      plain
      className={styles.theme}
      aria-label={`Use the ${next} theme`}
      title={`Use the ${next} theme`}
      onClick={switchTheme}
    >
      <svg width="16" height="16" viewBox="0 0 16 16" aria-hidden="true">
        <circle cx="8" cy="8" r="6" fill="none" stroke="currentColor" strokeWidth="1.5" />
        <path d="M8 2a6 6 0 0 1 0 12z" fill="currentColor" />
      </svg>
    </Button>
  );
}

function SignOutButton() {
  const { mutate, reset, isPending, error } = useMutation({ mutationFn: signOut });
  const user = useSession().data?.user ?? '';
  const [isAsking, setAsking] = useState(false);
  const ask = async (): Promise<void> => ((await hasUnsentDraft()) ? setAsking(true) : mutate());
  return (
    <>
      <Button
        plain
        className={styles.signOut}
        aria-label="Sign out"
        title={`Sign out ${user}`}
        disabled={isPending}
        onClick={() => void ask()}
      >
        <svg width="16" height="16" viewBox="0 0 16 16" aria-hidden="true" fill="none" stroke="currentColor">
          <path d="M6 2.5h-3v11h3M7 8h7m-3-3 3 3-3 3" strokeWidth="1.5" strokeLinecap="round" strokeLinejoin="round" />
        </svg>
      </Button>
      {isAsking && (
        <Question
          title="Sign out"
          no="Stay signed in"
          yes="Delete and sign out"
          onNo={() => setAsking(false)}
          onYes={() => (setAsking(false), mutate())}
        >
          <p>This deletes changes in the form that you have not submitted, in all tabs.</p>
        </Question>
      )}
      {error !== null && (
        <Dialog label="The sign-out failed" onClose={reset}>
          <p role="alert" className={styles.signOutError}>
            The sign-out failed, so the session may continue. {describeError(error)}
          </p>
        </Dialog>
      )}
    </>
  );
}
