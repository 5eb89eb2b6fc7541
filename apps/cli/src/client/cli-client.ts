import { once } from 'node:events';
import { existsSync } from 'node:fs';
import type { ClientRequest, IncomingMessage } from 'node:http';
import { join } from 'node:path';
import {
  type HttpInit,
  type Reply,
  type RequestOptions,
  ClusterClient,
  NoClusterError,
  ProblemError,
} from '@das/api-client';
import { type HttpRequest, hasAnnotation } from '@das/contracts';
import { type Endpoint, resolveEndpoint } from '@das/cluster-home';
import type { Clock } from '@das/kernel';
import { type Trust, requestHttp, startHttpRequest } from '@das/platform/basics';
import { isLoopbackUrl, restoreTunnel } from '../core/cli-errors.js';
import { createClusterSilentError, createClusterUnknownError } from '../errors.js';

/** The client of a command. Its errors name the commands, flags and variables with which the user can solve the problem. */
export class CliClient extends ClusterClient {
  /** Monotonic time of the last response (ms). Errors of servers do not count, because a proxy sends them without a cluster. */
  respondedAtMs = this.clock.monotonic();

  constructor(
    public endpoint: Endpoint,
    clock: Clock,
    note?: (message: string) => void,
  ) {
    super(endpoint, clock, note);
  }

  /** Avoids `fetch`, which takes longer to load than a short job takes to run. */
  override async request(url: string, init: HttpInit): Promise<Reply> {
    const reply = await requestHttp(url, { ...init, ...getTrust(this) });
    if (reply.status < 500) this.respondedAtMs = this.clock.monotonic();
    return reply;
  }

  /** If the node rejected the token, the error says where the token comes from. */
  override createError(status: number, text: string): ProblemError {
    const error = super.createError(status, text);
    const { tokenFrom, isLogin } = this.endpoint;
    if (error.problem.code !== 'UNAUTHORIZED' || tokenFrom === undefined) return error;
    const detail = `the cluster at ${this.current} rejected the token from ${tokenFrom}: ${error.message}`;
    // The node knows such a token, so its hint is the better one.
    if (hasAnnotation(error.problem, 'tokenEnded')) return new ProblemError({ ...error.problem, detail });
    const hint = isLogin
      ? 'run `das login` with a new token, or `das logout`'
      : 'set DAS_TOKEN, DAS_TOKEN_FILE or --home; `das up` printed the path of the token file';
    const { field: _field, expected: _expected, ...rest } = error.problem;
    return new ProblemError({ ...rest, detail, hint });
  }

  /** The cluster of a home may return at another address, or with TLS. */
  protected override async findMovedNodes(): Promise<void> {
    const path = this.endpoint.home?.path;
    if (path === undefined) return;
    // A home that cannot be read is like one without a cluster, and the caller already reports that.
    const found = await resolveEndpoint({ home: path }, { cwd: path, env: {} }).catch(() => undefined);
    const { urls, ca } = this.endpoint;
    if (found?.home?.isSupervised !== true || found.urls.every((url) => urls.includes(url))) return;
    this.endpoint = { ...this.endpoint, urls: found.urls, ca: ca ?? found.ca };
    this.replaceUrls(urls, found.urls);
  }

  protected override createNoClusterError(reason: string): NoClusterError {
    const { home, isLogin } = this.endpoint;
    const next = this.urls.some(isLoopbackUrl) ? restoreTunnel : '`das status` shows the next step';
    const hint = `the address comes from \`das login\`; ${next}. To leave that cluster, run \`das logout\``;
    if (isLogin) return new NoClusterError(`no cluster at ${this.urls.join(', ')} (${reason})`, { hint });
    return this.urls.length === 0 ? createClusterUnknownError(home) : createClusterSilentError(this.urls, reason, home);
  }
}

/** Returns how the requests of a client recognize the nodes. */
function getTrust(client: ClusterClient): Trust {
  if (!(client instanceof CliClient)) return {};
  const { ca, plainAgent, tunnel } = client.endpoint;
  return { ca, plainAgent, tunnel };
}

/**
 * Returns the result of `work`. If no node responds, adds the hint that the job still exists, unless the error already has a hint.
 * `resume` is the command that fetches the output that the user has requested.
 */
export async function withJobHint<T>(id: string, work: Promise<T>, resume = `das results ${id}`): Promise<T> {
  return work.catch((thrown: unknown) => {
    if (!(thrown instanceof NoClusterError) || thrown.details.hint !== undefined) throw thrown;
    const hint = `job ${id} is not lost; when a node responds again, use \`${resume}\``;
    throw new NoClusterError(thrown.message, { hint });
  });
}

/** Returns the home whose supervisor runs the cluster of the client. Only such a cluster can have hosts. */
export function findSupervisedHome(client: ClusterClient): string | undefined {
  const home = client instanceof CliClient ? client.endpoint.home : undefined;
  return home?.startedBy === 'up' && home.isSupervised === true ? home.path : undefined;
}

/** Returns whether a command has ever named a host in this home. It does not load the library, so other jobs pay nothing. */
export const hasHosts = (home: string | undefined): boolean =>
  home !== undefined && existsSync(join(home, 'ssh', 'hosts.json'));

/**
 * Starts a request to the current node. The caller then sends its body. The promise `responded` resolves with the response, even if it
 * arrives before the complete body is sent. It rejects if the connection fails. `fetch` is not suitable, because it has a time limit and
 * cannot return such an early response.
 */
export function startRequest(
  client: ClusterClient,
  { method, target }: HttpRequest,
  { headers, signal }: RequestOptions,
): { readonly request: ClientRequest; readonly responded: Promise<IncomingMessage> } {
  const options = { method, headers: { ...client.headers, ...headers }, signal };
  const request = startHttpRequest(`${client.current}${target}`, options, getTrust(client));
  const responded = (once(request, 'response') as Promise<[IncomingMessage]>).then(([response]) => response);
  return { request, responded };
}
