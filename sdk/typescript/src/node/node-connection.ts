import type { HttpInit, Reply } from '@das/api-client';
import { type Credentials, LocalNodes, askDas, runDas } from '@das/cluster-home';
import type { JobOutcome, JobView } from '@das/contracts';
import { type Cancel, getErrorMessage } from '@das/kernel';
import { SystemClock, readEnvironment, requestHttp } from '@das/platform/basics';
import { Connection, type HoldPurpose } from '../connection.js';
import { WorkspaceError } from '../errors.js';
import type { AnyIterable } from '../items.js';
import type { TurnRequest } from '../job-source.js';
import type { JobRequest, Launch, StartedJob } from '../launcher.js';
import type { OpenPool } from '../pool/caller.js';
import type { Envelope } from '../pool/job-format.js';
import { openValue } from '../pool/job-values.js';
import { loadObject } from '../pool/objects.js';
import type { PoolSource } from '../pool/worker-script.js';
import { FormWithInput, type Lines } from '../submission.js';
import type { ConnectOptions, PoolOptions } from '../types.js';
import { type Env, findCluster, mayStartCluster } from './discovery.js';
import { JobBatches } from './job-batches.js';
import { JobTurns } from './job-turns.js';
import { KeepAlive } from './keep-alive.js';
import { NodeLauncher } from './node-launcher.js';
import { OpenPools } from './open-pools.js';
import { readProcessContext } from './process-context.js';
import { encodeForm, spoolLines } from './spool.js';

/** Finds a cluster, and connects to it. @throws NoClusterError, ProblemError; TypeError for an invalid option. */
export async function openConnection(options: ConnectOptions): Promise<Connection> {
  const url = options.url === undefined ? undefined : [options.url].flat().join(',');
  if (url === '') throw new TypeError('the option `url` is empty');
  const env = {
    ...readEnvironment(),
    ...(options.token && { DAS_TOKEN: options.token }),
    ...(url && { DAS_URL: url }),
  };
  const autoStart = mayStartCluster(env, options);
  const connection = new NodeConnection(await findCluster(env, options), env, { ...options, autoStart });
  try {
    return await connection.start();
  } catch (thrown) {
    await connection.close();
    throw thrown;
  }
}

/** Adds what only Node.js can do: it trusts the CA of the cluster, starts workspace jobs, and has pools. */
class NodeConnection extends Connection {
  readonly #holds = { call: new KeepAlive(), 'clean-up': new KeepAlive() };
  readonly #localNodes: LocalNodes | undefined;
  readonly #launcher: NodeLauncher;
  readonly #pools: OpenPools;
  readonly #batches = new JobBatches(this);
  readonly #turns = new JobTurns(this.#batches, this.clock);

  /** `env` has the environment variables with which `das` finds this cluster. */
  constructor(
    private readonly credentials: Credentials,
    private readonly env: Env,
    options: ConnectOptions,
  ) {
    const { urls, token, ca, home, processes = {} } = credentials;
    super(urls, { ...options, token, ca }, new SystemClock(false));
    this.#localNodes = home === undefined ? undefined : new LocalNodes(processes, () => this.#listProcesses());
    this.#launcher = new NodeLauncher(this, { ...credentials, env }, options);
    this.#pools = new OpenPools(this, this.#launcher);
  }

  override async start(): Promise<this> {
    await this.#launcher.connectHosts();
    return super.start();
  }

  /** `fetch` cannot be given a CA. */
  override request(address: string, init: HttpInit): Promise<Reply> {
    const trust = { ca: this.credentials.ca, plainAgent: this.#localNodes?.agent };
    return requestHttp(address, { ...init, ...trust, keepsAlive: false });
  }

  override hold(purpose: HoldPurpose = 'call'): Cancel {
    return this.#holds[purpose].hold();
  }

  override keepLines(lines: AnyIterable<string>): Promise<Lines> {
    return spoolLines(lines);
  }

  override launch(launch: Launch, signal: AbortSignal): Promise<StartedJob> {
    return this.#launcher.launch(launch, readProcessContext(), signal);
  }

  /** The jobs of a pool that have their items inline share requests. */
  protected override async sendSubmission(request: JobRequest, signal: AbortSignal): Promise<JobView> {
    const sendAlone = (): Promise<JobView> => super.sendSubmission(request, signal);
    const { body, key: idempotencyKey, headers } = request;
    if (body instanceof FormWithInput) {
      const { type, ...encoded } = await encodeForm(body);
      return super.sendSubmission({ ...request, ...encoded, headers: { ...headers, 'content-type': type } }, signal);
    }
    const { shareWorkers, code, input } = body as {
      shareWorkers?: true;
      code?: Partial<Record<'bundle' | 'text', string>>;
      input?: object;
    };
    if (!shareWorkers || !(input && 'items' in input)) return sendAlone();
    const line = JSON.stringify({ ...body, idempotencyKey, traceparent: headers?.['traceparent'] });
    return this.#batches.submit({ code: code?.bundle ?? code?.text, line, signal, sendAlone });
  }

  override waitInTurn(job: string, request: TurnRequest): Promise<JobOutcome | JobView> {
    return this.#turns.wait(job, request);
  }

  override openPool(source: PoolSource | URL | string, options: PoolOptions): OpenPool {
    return this.#pools.open(source, options);
  }

  override openEnvelope(envelope: Envelope, signal: AbortSignal): Promise<unknown> {
    return openValue(envelope, 'result', (digest) => loadObject(this, digest, signal));
  }

  override runDas(args: readonly string[], signal: AbortSignal): Promise<unknown> {
    const { home } = this.credentials;
    const flags = home === undefined ? [] : [`--home=${home}`];
    return runDas([...flags, ...args], this.env, signal).catch((thrown: unknown) => {
      signal.throwIfAborted();
      throw new WorkspaceError(getErrorMessage(thrown), `on the machine of its submitter, run: das ${args.join(' ')}`);
    });
  }

  override warn(message: string): void {
    this.#launcher.warn(message);
  }

  override async close(): Promise<void> {
    const release = this.hold('clean-up');
    await Promise.all([this.#pools.close(), super.close()]);
    this.#batches.close();
    await this.#launcher.close();
    this.#localNodes?.close();
    release();
  }

  /** For a caller, `das` starts a cluster again that has stopped because it was idle. The requests of an idle pool are no reason for that. */
  async #listProcesses(): Promise<NonNullable<Credentials['processes']>> {
    const mayStart = this.#holds.call.isHeld && this.options.autoStart !== false;
    const flags = [`--home=${this.credentials.home}`, ...(mayStart ? [] : ['--if-running'])];
    const { urls = [], processes = {} } = (await askDas(flags, this.env, this.options.onNote)) ?? {};
    // After a restart, the nodes can have other ports.
    if (urls.some((url) => !this.urls.includes(url))) this.replaceUrls([...this.urls], urls);
    return processes;
  }
}
