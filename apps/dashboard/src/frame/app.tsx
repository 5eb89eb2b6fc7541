import { useCallback, useEffect, useState } from 'react';
import { RequestError, describeError, hasSignedIn, queries, signIn, useSession } from '../api.js';
import { ClusterPage } from '../cluster/cluster-page.js';
import { JobPage } from '../job/job-page.js';
import { JobsPage } from '../jobs/jobs-page.js';
import { openStream } from '../live/connection.js';
import { NodePage } from '../node/node-page.js';
import { type Route, useRoute } from '../route.js';
import { deleteDrafts } from '../stored-drafts.js';
import { SubmitPage } from '../submit/submit-page.js';
import { ErrorBoundary } from '../ui/error-boundary.js';
import { usePageScroll } from '../ui/kept-scroll.js';
import { Loading } from '../ui/panel.js';
import { Banner } from './banner.js';
import { Bar } from './bar.js';
import styles from './frame.module.css';
import { SignIn } from './sign-in.js';

/** The complete page. Without a session, it shows only the form to sign in. */
export function App() {
  const [isReady, setReady] = useState(false);
  const [problem, setProblem] = useState<string>();
  useEffect(() => {
    const signIn = (): void => {
      void takeTicket().then((error) => {
        setProblem(error);
        setReady(true);
      });
    };
    signIn();
    // If the user opens a link with a ticket in a tab that already shows the page, only the part of the address after `#` changes. With
    // `capture`, this listener removes the ticket before other listeners read the address.
    window.addEventListener('hashchange', signIn, { capture: true });
    return () => window.removeEventListener('hashchange', signIn, { capture: true });
  }, []);
  return isReady ? <Page problem={problem} /> : <main className={styles.main} />;
}

function Page({ problem }: { readonly problem: string | undefined }) {
  const session = useSession();
  const route = useRoute();
  const isSignedOut = session.error instanceof RequestError && session.error.status === 401;
  const signOut = useCallback(() => void queries.invalidateQueries({ queryKey: ['session'] }), []);
  const isSignedIn = session.data !== undefined && !isSignedOut;
  useEffect(() => {
    return isSignedIn ? openStream(signOut) : undefined;
  }, [isSignedIn, signOut]);
  const user = session.data?.user;
  useEffect(() => void (user !== undefined && deleteDrafts(user)), [user]);
  usePageScroll(route);
  if (isSignedOut) return <SignIn problem={problem ?? (hasSignedIn() ? describeError(session.error) : undefined)} />;
  return (
    <>
      <a className={styles.skip} href="#main" onClick={skipToMain}>
        Skip to the page
      </a>
      <Bar page={route.path[0] === 'nodes' ? '' : (route.path[0] ?? '')} />
      <Banner />
      <main id="main" className={styles.main} tabIndex={-1}>
        <ErrorBoundary what="This page" heading="h1" resetKey={route.path.join('/')}>
          {isSignedIn ? <Content route={route} /> : <Loading />}
        </ErrorBoundary>
      </main>
    </>
  );
}

/** Moves the focus to the main content. An ordinary link to `#main` would replace the route, which is the part of the address after `#`. */
function skipToMain(event: { preventDefault: () => void }): void {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

function Content({ route }: { readonly route: Route }) {
  const [page, id, tab] = route.path;
  if (page === undefined) return <ClusterPage />;
  if (page === 'submit') return <SubmitPage query={route.query} />;
  if (page === 'nodes' && id !== undefined) return <NodePage key={id} name={id} />;
  if (page === 'jobs' && id === undefined) return <JobsPage key={route.entry} query={route.query} />;
  if (page === 'jobs' && id !== undefined) return <JobPage key={id} id={id} path={tab} />;
  return (
    <div>
      <h1>This page does not exist</h1>
      <p>
        Go to <a href="#/">the cluster</a> or <a href="#/jobs">the jobs</a>.
      </p>
    </div>
  );
}

/**
 * Signs in with the ticket in the address (`#ticket=…&to=/jobs/j-1`), and removes the ticket from the address at once, so that the ticket
 * does not stay in the history. Returns the error if the ticket is not valid, and undefined if the address has no ticket.
 */
async function takeTicket(): Promise<string | undefined> {
  const values = new URLSearchParams(window.location.hash.slice(1));
  const ticket = values.get('ticket');
  if (ticket === null) return undefined;
  const to = values.get('to') ?? '/';
  window.history.replaceState(null, '', `#${to.startsWith('/') ? to : '/'}`);
  return signIn({ ticket }).then(() => undefined, describeError);
}
