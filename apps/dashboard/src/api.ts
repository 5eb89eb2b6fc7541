import { type HttpInit, type RequestAt, type Route, NodeClient, ProblemError } from '@das/api-client';
import { type SessionView, type Submission, toHttpRequest } from '@das/contracts';
import { QueryClient, useQuery } from '@tanstack/react-query';
import { capitalize, endSentence } from './format.js';
import { parseExactJson } from './exact-json.js';
import { deleteDrafts } from './stored-drafts.js';

/** The error of a request: a problem document, or the reason why no response arrived. */
export class RequestError extends Error {
  constructor(
    readonly status: number,
    message: string,
    readonly code = '',
    readonly hint: string | undefined = undefined,
  ) {
    super(message);
  }
}

/** Returns the message and the hint of an error as sentences. */
export function describeError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  const hint = error instanceof RequestError ? error.hint : undefined;
  return [error.message, hint ?? ''].map(endSentence).join(' ').trim();
}

/** Name of the header and of the query parameter that contain the secret of the session. */
const secretName = 'das-session';
/** Pages on other ports share the cookie of the session, but not this storage. A proxy may serve several clusters below different paths. */
const getSecretKey = (): string => `${secretName} ${window.location.pathname}`;
const readSecret = (): string => window.localStorage.getItem(getSecretKey()) ?? '';

/** Returns the address of a download or an event stream. They cannot send headers, so the address contains the secret of the session. */
export function toSessionUrl<R extends Route>(route: R, request: RequestAt<R>): string {
  return `.${toHttpRequest(route, { ...request, [secretName]: readSecret() }).target}`;
}

class PageClient extends NodeClient {
  protected override async send(target: string, init: HttpInit): Promise<Response> {
    try {
      return await super.send(target, { ...init, headers: { ...init.headers, [secretName]: readSecret() } });
    } catch (thrown) {
      if (!(thrown instanceof ProblemError)) throw new RequestError(0, 'The node does not respond.');
      const { type, status, detail, code, expected, hint, annotations } = thrown.problem;
      if (status === 401 && !target.endsWith('/v1/session')) void queries.invalidateQueries({ queryKey: ['session'] });
      // The browser deletes the cookie of an expired session. The node then cannot know that there was a session.
      if (status === 401 && init.method !== 'POST' && !annotations?.some((one) => one.code === 'tokenEnded'))
        throw new RequestError(status, 'The session has expired.', code);
      // The error page of a proxy is HTML, which would not help the user.
      if (type === 'about:blank') throw new RequestError(status, `The node replied with status ${status}.`);
      throw new RequestError(status, capitalize(detail), code, hint ?? (expected && `expected ${expected}`));
    }
  }
}

/**
 * Sends requests to the node that serves the page. Uses relative addresses, because a proxy may serve the page below a path of its own.
 * Its methods throw RequestError.
 */
export const client = new PageClient('.');

/** Gets the submission of a job. Its parameters keep all digits. */
export async function getSubmission(job: string): Promise<Submission> {
  return parseExactJson(await (await client.open('GET /v1/jobs/{id}/submission', { job })).text()) as Submission;
}

/** Returns whether the browser has signed in, and has not signed out. The session may have ended since. */
export const hasSignedIn = (): boolean => readSecret() !== '';

/**
 * Continues with the session that the browser has now. A tab shows the data of only one token. So unless the token is known to be the same,
 * the page is loaded again, which discards everything in its memory.
 */
async function adoptSession(): Promise<void> {
  const before = queries.getQueryData<SessionView>(['session']);
  if (before === undefined) return queries.resetQueries();
  const session = await client.call('GET /v1/session', {}).catch(() => undefined);
  if (session?.tokenId === before.tokenId) return queries.invalidateQueries();
  window.location.reload();
}

/** Makes this tab follow each sign-in and sign-out of other tabs, also if the browser restores it from its history. */
export function followOtherTabs(): void {
  window.addEventListener('storage', ({ key }) => {
    if (key === null || key === getSecretKey()) void adoptSession();
  });
  window.addEventListener('pageshow', ({ persisted }) => {
    if (persisted) void adoptSession();
  });
}

/** Signs in, and loads all data again. @throws RequestError. */
export async function signIn(given: { token: string } | { ticket: string }): Promise<void> {
  const { secret } = await client.call('POST /v1/session', given);
  window.localStorage.setItem(getSecretKey(), secret);
  void adoptSession();
}

/** Terminates the session on all nodes. Then loads the page again, so that neither the tab nor the browser keeps data. @throws RequestError. */
export async function signOut(): Promise<void> {
  await client.open('DELETE /v1/session', {}).catch((error: unknown) => {
    if (!(error instanceof RequestError && error.status === 401)) throw error;
  });
  await deleteDrafts();
  window.localStorage.removeItem(getSecretKey());
  window.location.reload();
}

/** Returns whether a request can succeed if it is repeated. A request with status 4xx is itself wrong, so repeating it does not help. */
const isTemporary = (error: Error): boolean =>
  error instanceof RequestError && (error.status === 0 || error.status >= 500);

/**
 * Sends requests even if the browser is offline, because it can still reach a node on its own machine. By default, TanStack Query would
 * wait.
 */
const networkMode = 'always';

export const queries = new QueryClient({
  defaultOptions: {
    queries: {
      retry: (count, error) => isTemporary(error) && count < 2,
      refetchOnWindowFocus: false,
      staleTime: 5_000,
      networkMode,
    },
    mutations: { networkMode },
  },
});

/** The session: which node serves the page, and which requests this node supports. */
export const useSession = () =>
  useQuery({
    queryKey: ['session'],
    queryFn: () => client.call('GET /v1/session', {}),
    staleTime: Infinity,
  });

/** Returns whether the node supports a request, for example `POST /v1/nodes/{node}/drain`. Buttons for unsupported requests are hidden. */
export const useSupport = (request: Route): boolean => useSession().data?.requests.includes(request) ?? false;
