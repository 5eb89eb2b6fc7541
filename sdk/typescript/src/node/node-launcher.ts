import { askDas } from '@das/cluster-home';
import { type Hosts, type Annotation, api, hasAnnotation } from '@das/contracts';
import type { Connection } from '../connection.js';
import { LaunchQueue } from '../launch-queue.js';
import { type Launch, type StartedJob, describeCode, isGenerated, isText, toStartedJob } from '../launcher.js';
import { needsSandboxMessage } from '../pool/pool-jobs.js';
import { readTraceHeaders } from '../pool/tracing.js';
import type { ConnectOptions } from '../types.js';
import { watchJob } from './job-watcher.js';
import { SandboxJobs } from './sandbox-jobs.js';
import { findParentJob } from './parent-job.js';
import type { ProcessContext } from './process-context.js';
import { selectVariables } from './sent-variables.js';
import { type Warn, Warnings } from './warnings.js';
import { type JobDefaults, type KnownCluster, type Submit, WorkspaceJobs } from './workspace-jobs.js';

/** The hosts are checked again after this time (ms), because a restart of the cluster ends their connections. It takes about 0.2 s. */
const hostsValidMs = 30_000;

const sandboxWarning =
  'the code runs in a sandbox, so it has neither the environment variables nor the files of this program, and no network. ' +
  "Grant what it needs with the options env: ['NAME'], include: ['.env'] and network: true. If it needs no variable, pass env: []";

/** Decides where the code of a job runs, and starts the job. */
export class NodeLauncher {
  readonly #warnings: Warnings;
  readonly #workspaceJobs: WorkspaceJobs;
  readonly #sandboxJobs: SandboxJobs;
  readonly #queue = new LaunchQueue();
  #hosts: { readonly slots: Hosts | undefined; readonly atMs: number } | undefined;

  constructor(
    private readonly connection: Connection,
    private readonly cluster: KnownCluster,
    private readonly options: ConnectOptions,
  ) {
    this.#warnings = new Warnings(options.onWarning);
    this.#workspaceJobs = new WorkspaceJobs(cluster, this.#warnings.warn);
    this.#sandboxJobs = new SandboxJobs(connection);
  }

  /** Shows a warning of this client once. */
  get warn(): Warn {
    return this.#warnings.warn;
  }

  /** Waits until each host is ready or has failed. Returns the option `hosts` of a job. @throws TypeError; the error of `das`. */
  async connectHosts(signal?: AbortSignal): Promise<Hosts | undefined> {
    const { hosts = [] } = this.options;
    const { home, env } = this.cluster;
    const { clock } = this.connection;
    if (hosts.length === 0) return undefined;
    if (home === undefined)
      throw new TypeError(
        'only the cluster of this machine can reach hosts over SSH; omit `hosts`, or `url` and DAS_URL',
      );
    if (this.#hosts === undefined || clock.monotonic() - this.#hosts.atMs >= hostsValidMs) {
      if (this.#hosts === undefined) this.connection.note(`connecting to the hosts ${hosts.join(', ')}`);
      // Unlike `das`, a request outlasts a restart of the cluster.
      else await this.connection.call(api.getJobDefaults, {}, { signal });
      // Only as JSON do the notes have their annotations.
      const flags = ['--json', `--home=${home}`, ...hosts.map((host) => `--sshlogin=${host}`)];
      if (this.options.autoStart === false) flags.push('--if-running');
      const show = (note: string, annotations?: Annotation[]): void =>
        hasAnnotation({ annotations }, 'uploading')
          ? this.connection.note(note)
          : this.#warnings.warn(note, annotations);
      const known = await askDas(flags, env, show);
      this.#hosts = { slots: known?.hosts, atMs: clock.monotonic() };
    }
    return this.#hosts.slots;
  }

  /**
   * In a worker, the running item may wait for the new job, so it lends its slot.
   * @throws TypeError if the code cannot be sent; WorkspaceError, ProblemError, NoClusterError.
   */
  async launch(launch: Launch, processContext: ProcessContext, signal: AbortSignal): Promise<StartedJob> {
    const parent = findParentJob(processContext.variables);
    const options = { ...launch.options, ...parent.options };
    const start = (): Promise<StartedJob> => this.#start({ ...launch, options }, processContext, signal);
    // The calls of a pool must not wait behind a burst of jobs.
    const job = await (launch.lifetime === 'session' ? start() : this.#queue.run(start, signal));
    return { ...job, hasFormerParent: parent.hasChanged };
  }

  async #start(given: Launch, processContext: ProcessContext, signal: AbortSignal): Promise<StartedJob> {
    const hosts = await this.connectHosts(signal);
    const launch = { ...given, options: { ...(hosts && { hosts }), ...given.options } };
    // The session of a pool serves many callers, so it belongs to the trace of none of them.
    const trace = isGenerated(launch.code) && launch.lifetime === 'session' ? undefined : readTraceHeaders();
    const submit: Submit = async (body, headers) => {
      const request = { body, key: launch.key, retryOf: launch.retryOf, headers: { ...trace, ...headers } };
      const job = await this.connection.submit(request, signal);
      for (const note of job.notes ?? []) this.#warnings.warn(note, job.annotations);
      return job;
    };
    this.#checkVariables(launch, processContext);
    const packing = { processContext, warn: this.#warnings.warn };
    let defaults: Promise<JobDefaults> | undefined;
    const readDefaults = () => (defaults ??= this.connection.call(api.getJobDefaults, {}, { signal }));
    const isSandboxed = await this.#needsSandbox(launch, readDefaults);
    if (isGenerated(launch.code)) launch.options = adaptToPool(launch, isSandboxed);
    const job = isSandboxed
      ? toStartedJob(await this.#sandboxJobs.submit(launch, packing, submit, signal), describeCode(launch, true))
      : await this.#workspaceJobs.start(launch, processContext, submit, readDefaults);
    if (launch.lifetime === 'detached') return job;
    // A text can come from a stranger, whose output does not belong into the log of this program.
    const showsOutput = launch.isQuiet !== true && !isText(launch.code);
    return watchJob(this.connection, job, { showsOutput, warn: this.#warnings.warn });
  }

  /** Frees the code that the sandbox jobs of a pool have shared. Never rejects. */
  async forget(code: Launch['code']): Promise<void> {
    if (isGenerated(code)) await this.#sandboxJobs.forget(code);
  }

  async close(): Promise<void> {
    await Promise.all([this.#workspaceJobs.close(), this.#sandboxJobs.close()]);
  }

  /** A misspelt name leaves the code without its variable. The worker of a pool notices that itself. */
  #checkVariables({ code, options }: Launch, processContext: ProcessContext): void {
    if (isGenerated(code)) return;
    for (const name of selectVariables(options.env, processContext).missing)
      this.#warnings.warn(`the option env names ${name}, but this program has no such environment variable`);
  }

  /** Only the call itself can take a text out of the sandbox. */
  async #needsSandbox({ code, options }: Launch, readDefaults: () => Promise<JobDefaults>): Promise<boolean> {
    if (isText(code)) return options.sandbox !== false;
    const asked = options.sandbox ?? this.options.sandbox;
    const isSandbox = asked ?? (await readDefaults()).sandbox;
    const isExpected =
      isGenerated(code) ||
      options.env !== undefined ||
      options.include !== undefined ||
      (asked && typeof code === 'function');
    if (isSandbox && !isExpected) this.#warnings.warn(sandboxWarning);
    return isSandbox;
  }
}

/** Only a sandboxed pool can share its workers, and only its code is stored. @throws TypeError for a job of any other pool. */
function adaptToPool({ options, lifetime }: Launch, isSandboxed: boolean): Launch['options'] {
  if (isSandboxed) return { ...options, shareWorkers: true };
  if (lifetime !== 'detached') return options;
  throw new TypeError(needsSandboxMessage);
}
