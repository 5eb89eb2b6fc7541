import process from 'node:process';
import {
  AttemptLister,
  type BodyOf,
  type FolderRefusal,
  type FolderRequest,
  type ReplyOf,
  type RequestOf,
  executorHeartbeat,
  type inspectScript,
  detectLanguage,
  knownNewOptions,
  stopGraceMs,
  type workersExpected,
} from '@das/contracts';
import type { Inspection, ScriptText } from '@das/workers';
import { type Cancel, type Clock, type JobId, withTimeout } from '@das/kernel';
import { countFreeSlots, heartbeatMs } from '@das/executor-core';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, DESCRIBE_NODE, LOGGER, type Logger, type ServiceContext } from '@das/platform';
import { countCores } from '@das/platform/basics';
import { Inject, Injectable, type OnApplicationBootstrap, type OnModuleDestroy } from '@nestjs/common';
import { AttemptResourcesService } from './attempts/attempt-resources.service.js';
import { ExecutorSettings, getSpoolFolder } from './config.js';
import { RetirementWatch, SupervisorReports, describeNodeRequests } from './node/supervisor-link.js';
import { EPOCH, NodeRecord } from './node/node-record.js';
import { ExecutorShell } from './attempts/executor-shell.js';
import { PendingOutputMonitor } from './output/pending-output-monitor.js';
import { createInspectionFault, throwObjectFault } from './files/inspection-error.js';
import { MachineMonitor } from './node/machine-monitor.js';
import { Outbox } from './output/outbox.js';
import { RunningItems } from './attempts/running-items.js';
import { describeStartFailures, needsRestart } from './workers/start-watch.js';
import { TermGuard } from './attempts/term-guard.js';

const exitFailed = 1;
/** Time in which the parts of a node that stops commit, after their items have ended (ms). Output that is not sent by then goes to disk. */
const commitMs = 3_000;

type ParserField = 'folder' | 'venv' | 'python' | 'workspace' | 'submittedFrom';

/** Starts and stops the executor, and publishes its heartbeats. */
@Injectable()
export class ExecutorService implements OnApplicationBootstrap, OnModuleDestroy {
  readonly #cancels: Cancel[] = [];
  readonly #supervisor = new SupervisorReports();
  readonly #lister = new AttemptLister();
  #highestTerm = 0;
  #shell: ExecutorShell | undefined;
  #outputMonitor: PendingOutputMonitor | undefined;
  readonly #machine: MachineMonitor;
  readonly #cores = countCores();
  readonly #retirement: RetirementWatch;
  readonly running: RunningItems;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(DESCRIBE_NODE) private readonly describe: ServiceContext['describe'],
    @Inject(EPOCH) private readonly epoch: string,
    private readonly settings: ExecutorSettings,
    private readonly resources: AttemptResourcesService,
    private readonly outbox: Outbox,
    private readonly terms: TermGuard,
    private readonly record: NodeRecord,
  ) {
    this.#machine = new MachineMonitor(clock, settings.DAS_HOME);
    this.#retirement = new RetirementWatch(clock, settings);
    this.running = new RunningItems(bus.node, () => this.#shell?.attempts.listWorking() ?? []);
  }

  get shell(): ExecutorShell {
    if (this.#shell === undefined) throw new Error('the executor has not started');
    return this.#shell;
  }

  /** Starts the executor. @throws InterpreterMissingError, NoSandboxError. After these errors, no process is left running. */
  async onApplicationBootstrap(): Promise<void> {
    const { bus, log, settings, outbox } = this;
    const { node } = bus;
    // `#shell` is created later, because it needs these resources.
    const shared = await this.resources.open((full) => this.#shell?.setBufferFull(full));
    this.#outputMonitor = new PendingOutputMonitor(shared.ledger, outbox, getSpoolFolder(settings, node), log);
    const kept = await outbox.open();
    this.#shell = new ExecutorShell({ node, bus, log }, shared, this.terms, outbox, settings.DAS_SLOTS, kept);
    this.#sendHeartbeat();
    this.describe({ slots: settings.DAS_SLOTS, id: this.record.identity.id });
    this.#cancels.push(this.clock.callEvery(heartbeatMs, () => this.#beat()));
    // The workers die of the same signal, before the services are closed.
    if (settings.DAS_STOP_SIGNAL === 'all') process.once('SIGTERM', () => void this.#returnAll());
  }

  #beat(): void {
    const { shell } = this;
    this.#retirement.check(shell.state);
    if (this.#retirement.isDraining && !shell.state.draining) shell.beginShutdown();
    this.#sendHeartbeat();
    this.#exitIfBroken();
    shell.forgetIdleJobs();
  }

  async #returnAll(): Promise<void> {
    this.shell.beginShutdown();
    this.#sendHeartbeat();
    await Promise.all([
      withTimeout(this.clock, commitMs, this.shell.attempts.finishAllEarly(), () => undefined),
      this.shell.attempts.giveAllBack('the node stops', ({ kind }) => kind !== 'map'),
    ]);
    await this.shell.attempts.giveAllBack('the node stops');
  }

  /** Returns the reasons why this executor is not ready. */
  checkReadiness(): string[] {
    const reason = describeStartFailures(this.resources.opened?.pools.startFailures);
    return reason === undefined ? [] : [reason];
  }

  /** Exits without an orderly stop, so that the node counts as unavailable if it cannot start again. */
  #exitIfBroken(): void {
    const { startFailures } = this.resources.context.pools;
    if (startFailures === undefined) return;
    const hasRunningItems = this.shell.attempts.list().some(({ runningMs }) => runningMs > 0);
    if (!needsRestart(startFailures, hasRunningItems)) return;
    this.log.error({ err: startFailures.error }, 'no worker has started for a minute; the node exits to be restarted');
    process.exit(exitFailed);
  }

  /**
   * Returns the open attempts to the leader. This happens before the connection to the message bus is closed, because the leader must
   * receive the reports.
   */
  async onModuleDestroy(): Promise<void> {
    for (const cancel of this.#cancels) cancel();
    if (this.#shell !== undefined) await this.#end(this.#shell);
    await this.outbox.close();
    await this.resources.close();
  }

  /**
   * Returns the functions that a script defines, without running the script.
   * @throws Fault SERVICE_UNAVAILABLE if no worker can be started; VENV_UNAVAILABLE; PYTHON_UNAVAILABLE; the errors of {@link JobCode} for a bundle.
   */
  async inspect({
    filename,
    codeText,
    language,
    bundle,
    encoded,
    entry,
    ...parser
  }: RequestOf<typeof inspectScript>): Promise<ReplyOf<typeof inspectScript>> {
    if (bundle === undefined)
      return this.#parse(
        { language: language ?? detectLanguage(filename) ?? 'python', filename, text: codeText },
        parser,
      );
    const code = await this.resources.context.code
      .readEntry(bundle, { entry, language, venv: parser.venv, encoded })
      .catch(throwObjectFault);
    const script = { language: code.language, filename: code.entry, text: code.text };
    try {
      // Only the Python parser reads the other files of a bundle. The workers of other languages get no folder, because a worker cannot be
      // reused after it had access to the files.
      const folder = script.language === 'python' ? code.folder : undefined;
      const found = await this.#parse(script, { ...parser, folder });
      return { ...found, entry: code.entry, language: code.language };
    } finally {
      code.release();
    }
  }

  /**
   * Parses a script. Uses `venv` and `python` only if the language is Python. For other languages, the API later rejects these options.
   */
  async #parse(
    script: ScriptText,
    { folder, venv, python, workspace, submittedFrom }: Readonly<Partial<Record<ParserField, string | undefined>>>,
  ): Promise<ReplyOf<typeof inspectScript>> {
    if (workspace !== undefined)
      return this.#parseInWorkspace(script, workspace, folder).catch((error: unknown) =>
        createInspectionFault(error, undefined),
      );
    const [usedVenv, version] = script.language === 'python' ? [venv, python] : [];
    const { pools, workspaces } = this.resources.context;
    // A sandbox protects nothing from a submitter whose job runs locally, so this node need not start one.
    const isOwn =
      script.language !== 'javascript' && submittedFrom !== undefined && (await workspaces.isOwn(submittedFrom));
    const inspected = isOwn
      ? pools.workspacePool.inspect(script, folder)
      : pools.inspect(script, folder, usedVenv, version);
    return inspected.catch((error: unknown) => createInspectionFault(error, usedVenv));
  }

  async #parseInWorkspace(script: ScriptText, workspace: string, bundle: string | undefined): Promise<Inspection> {
    const { workspaces, pools } = this.resources.context;
    const { interpreter, codeFolder = bundle } = await workspaces.findParser(workspace);
    return pools.workspacePool.inspectWith(interpreter, { ...script, codeFolder });
  }

  /** Starts fresh workers for a job that has no parts yet, unless this node takes no work. */
  prewarmWorkers({ language, network }: BodyOf<typeof workersExpected>): void {
    if (this.settings.DAS_SLOTS > 0 && !this.isDrained) this.resources.opened?.pools.prewarm(language, network);
  }

  /** Returns why this node would not show the folders to a job. */
  async checkFolders(request: FolderRequest): Promise<{ refusal: FolderRefusal | undefined }> {
    return { refusal: await this.resources.context.folders.check(request) };
  }

  async #end(shell: ExecutorShell): Promise<void> {
    shell.beginShutdown();
    this.#sendHeartbeat();
    await Promise.all([
      withTimeout(this.clock, stopGraceMs + commitMs, shell.attempts.finishAllEarly(stopGraceMs), () => undefined),
      withTimeout(this.clock, stopGraceMs, shell.attempts.waitUntilIdle(), () => undefined),
    ]);
    await shell.attempts.giveAllBack('the node stops');
    this.#sendHeartbeat();
  }

  /**
   * Called when this node learns of a new leader. Sends a heartbeat immediately, so that the leader can assign work to this node without
   * waiting for the next regular heartbeat.
   */
  handleTerm(term: number): void {
    if (term <= this.#highestTerm) return;
    this.#highestTerm = term;
    this.#lister.startAgain();
    if (this.#shell !== undefined) this.#sendHeartbeat();
  }

  /**
   * Drains the node or resumes it. Sends a heartbeat before it returns the queued attempts. Otherwise the leader could assign these
   * attempts to this node again.
   */
  setDrained(drained: boolean): void {
    if (this.record.identity.drained !== drained) {
      this.record.setDrained(drained);
      this.log.info({ drained }, drained ? 'the node was drained and gets no new work' : 'the node gets work again');
    }
    this.#sendHeartbeat();
    if (drained) this.shell.returnQueued();
  }

  get isDrained(): boolean {
    return this.record.identity.drained === true;
  }

  /**
   * Returns the number of free slots. Returns 0 for a drained node, although commands that run once and name this node can still use its
   * slots.
   */
  countFreeSlots(warmFor?: JobId): number {
    const isCold = warmFor !== undefined && !this.shell.isWarmFor(warmFor);
    return this.isDrained || isCold ? 0 : countFreeSlots(this.shell.state);
  }

  #sendHeartbeat(): void {
    const { slots, draining } = this.shell.state;
    const { context, cgroupLimits, sandboxWarning } = this.resources;
    const pendingOutput = this.#outputMonitor?.look();
    const [workerFault] = this.checkReadiness();
    const attempts = this.shell.attempts.list();
    const warning = workerFault ?? pendingOutput?.warning;
    this.#supervisor.report(
      {
        isConnected: this.bus.connected,
        slots,
        attempts: attempts.length,
        warning,
        ...(context.pools.sandboxRefusal && { lacksSandbox: true }),
      },
      this.clock.monotonic(),
    );
    this.bus.publish(executorHeartbeat, {
      node: this.bus.node,
      epoch: this.epoch,
      slots,
      draining,
      ...this.record.identity,
      ...(this.#retirement.isDraining && { drained: true }),
      ...describeNodeRequests(this.settings),
      labels: this.settings.DAS_LABELS,
      limits: context.limits,
      ...(knownNewOptions.length > 0 && { newOptions: [...knownNewOptions] }),
      cores: this.#cores,
      workerMemoryBytes: context.limits.total.memoryBytes,
      gpus: context.pools.gpus,
      python: context.python,
      ...this.#lister.list(attempts),
      rssBytes: process.memoryUsage.rss(),
      workers: context.pools.size,
      pendingOutput,
      workerFault,
      // The mode `none` would mean that the node runs scripts unconfined.
      sandbox: context.pools.sandboxRefusal ? undefined : context.sandbox,
      sandboxWarning,
      ...(this.settings.DAS_SCRIPT_WRITE_PATHS.length > 0 && { sharesWritable: true }),
      ...(cgroupLimits === undefined ? {} : { cgroupLimits: [...cgroupLimits] }),
      machine: this.#machine.measure(),
    });
  }
}
