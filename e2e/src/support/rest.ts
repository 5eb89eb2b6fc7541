import { type RequestAt, type Route, NodeClient, ProblemError } from '@das/api-client';
import { type JobView, type NodeView, type PartView, api } from '@das/contracts';
import { Agent } from 'undici';

/** Returns the error with which the cluster rejects a request. @throws Error if the request does not fail in this way. */
export async function getRejection(request: Promise<unknown>): Promise<ProblemError> {
  const outcome = await request.catch((error: unknown) => error);
  if (outcome instanceof ProblemError) return outcome;
  throw new Error('the cluster did not reject the request', { cause: outcome });
}

/** Returns a `fetch` that trusts only this CA (PEM). */
export function createFetch(ca: string): (url: string, init?: RequestInit) => Promise<Response> {
  const dispatcher = new Agent({ connect: { ca } }) as unknown as RequestInit['dispatcher'];
  return (url, init) => fetch(url, { ...init, dispatcher });
}

/** The client of one node, with shortcuts for the requests that most tests send. */
export class Rest extends NodeClient {
  /** With `fetchUrl`, a test can send the requests from another host. */
  constructor(url: string, token: string, fetchUrl?: (url: string, init: RequestInit) => Promise<Response>) {
    super(url, { authorization: `Bearer ${token}` }, fetchUrl);
  }

  /** Returns the response with any status. It serves tests that check HTTP itself. */
  raw(path: string, init: RequestInit = {}): Promise<Response> {
    const headers = { ...this.headers, ...(init.headers as Record<string, string> | undefined) };
    return this.fetchUrl(`${this.url}${path}`, { ...init, headers });
  }
  /** Requests a path that the table of operations would not permit. @throws ProblemError. */
  get(path: string): Promise<Response> {
    return this.send(path, { method: 'GET' });
  }
  async text<R extends Route>(operation: { readonly http: R }, request: RequestAt<R>): Promise<string> {
    return (await this.open(operation, request)).text();
  }
  submit(submission: object): Promise<JobView> {
    return this.call(api.submitJob, {}, { upload: submission });
  }
  /** Submits a job and uploads `input` in the same request. `key` is sent in the header `Idempotency-Key`. */
  async upload(submission: object, input: string | Blob, key?: string): Promise<JobView> {
    const form = new FormData();
    form.set('spec', JSON.stringify(submission));
    form.set('input', typeof input === 'string' ? new Blob([input]) : input, 'input');
    const headers: Record<string, string> = key === undefined ? {} : { 'idempotency-key': key };
    return this.call(api.submitJob, {}, { upload: form, headers });
  }
  view(id: string): Promise<JobView> {
    return this.call(api.getJob, { job: id });
  }
  async parts(id: string): Promise<PartView[]> {
    const all: PartView[] = [];
    let after: string | undefined;
    do {
      const page = await this.call(api.listParts, { job: id, limit: 1_000, after });
      all.push(...page.parts);
      after = page.next;
    } while (after !== undefined);
    return all;
  }
  /** Returns the parts that have an open attempt on the given node, or on any node. */
  async liveParts(id: string, on?: string): Promise<PartView[]> {
    const isLive = ({ node, state }: PartView['attempts'][number]): boolean =>
      state === 'live' && (on === undefined || node === on);
    return (await this.parts(id)).filter(({ attempts }) => attempts.some(isLive));
  }
  results(id: string): Promise<string> {
    return this.text(api.getResults, { job: id });
  }
  async nodes(): Promise<NodeView[]> {
    return (await this.call(api.listNodes, {})).nodes;
  }
  leader(): Promise<{ leader?: string; term: number; noLeaderReason?: string }> {
    return this.call(api.getLeader, {});
  }
  cancel(id: string): Promise<JobView> {
    return this.call(api.cancelJob, { job: id });
  }
}
