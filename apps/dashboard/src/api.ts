import type { Problem, SessionView, SignedIn, Submission } from '@das/contracts';
import { QueryClient, useQuery } from '@tanstack/react-query';
import { endSentence } from './format.js';
import { parseExactJson } from './exact-json.js';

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

export const getErrorMessage = (error: unknown): string => (error instanceof Error ? error.message : String(error));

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
export const toSessionUrl = (path: string): string =>
  `./${path}${path.includes('?') ? '&' : '?'}${secretName}=${readSecret()}`;

/**
 * Sends a request to the node that serves the page. Uses relative addresses, because a proxy may serve the page below a path of its own.
 * @throws RequestError.
 */
export async function send(
  path: string,
  options: Omit<RequestInit, 'headers'> & { readonly headers?: object } = {},
): Promise<Response> {
  const headers = { ...options.headers, [secretName]: readSecret() };
  const response = await fetch(`./${path}`, { credentials: 'same-origin', ...options, headers }).catch(() => undefined);
  if (response === undefined) throw new RequestError(0, 'The node does not respond.');
  if (response.ok) return response;
  const problem = (await response.json().catch(() => ({}))) as Partial<Problem>;
  const message = problem.detail ?? `The node replied with status ${response.status}.`;
  throw new RequestError(response.status, capitalize(message), problem.code, problem.hint);
}

/** Gets JSON. The response is not validated here, because the API validates its responses. */
export async function get<T>(path: string): Promise<T> {
  return (await (await send(path)).json()) as T;
}

/** Gets the submission of a job. Its parameters keep all digits. */
export async function getSubmission(job: string): Promise<Submission> {
  return parseExactJson(await (await send(`v1/jobs/${encodeURIComponent(job)}/submission`)).text()) as Submission;
}

export const post = (path: string, body: unknown, headers: object = {}): Promise<Response> =>
  send(path, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...headers },
    body: JSON.stringify(body),
  });

/** Signs in, and loads all data again. @throws RequestError. */
export async function signIn(given: { token: string } | { ticket: string }): Promise<void> {
  const { secret } = (await (await post('v1/session', given)).json()) as SignedIn;
  window.localStorage.setItem(getSecretKey(), secret);
  void queries.invalidateQueries();
}

/** Terminates the session on all nodes. Then loads the page again, so that the tab keeps no data. @throws RequestError. */
export async function signOut(): Promise<void> {
  await send('v1/session', { method: 'DELETE' });
  window.localStorage.removeItem(getSecretKey());
  window.location.reload();
}

const capitalize = (text: string): string => text.charAt(0).toUpperCase() + text.slice(1);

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

/** Interval at which the page gets a new ticket (ms). A ticket is valid for 10 min. */
const ticketEveryMs = 300_000;

/** The session: which node serves the page, and which requests this node supports. */
export const useSession = () =>
  useQuery({
    queryKey: ['session'],
    queryFn: () => get<SessionView>('v1/session'),
    refetchInterval: ticketEveryMs,
    // The ticket is also renewed while the tab is hidden. If the node stops during that time, the user needs a valid ticket to continue on
    // another node.
    refetchIntervalInBackground: true,
    staleTime: Infinity,
  });

/** Returns whether the node supports a request, for example `POST /v1/nodes/{node}/drain`. Buttons for unsupported requests are hidden. */
export const useSupport = (request: string): boolean => useSession().data?.requests.includes(request) ?? false;
