import process from 'node:process';
import { AttemptLister, type ExecutorHeartbeat, executorHeartbeat, knownNewOptions } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK, NEW_ID } from '@das/platform';
import { countCores } from '@das/platform/basics';
import { Inject, Injectable } from '@nestjs/common';
import { Contact } from '../attempts/contact.js';
import { ExecutorShell } from '../attempts/executor-shell.js';
import { ExecutorSettings } from '../config.js';
import { PendingOutputMonitor } from '../output/pending-output-monitor.js';
import { describeStartFailures } from '../workers/start-watch.js';
import { WorkersService } from '../workers/workers.service.js';
import { MachineMonitor } from './machine-monitor.js';
import { NodeRecord } from './node-record.js';
import { RetirementWatch, SupervisorReports, describeNodeRequests } from './supervisor-link.js';

/** Reports the capacity and the attempts of this node to the leader and to the supervisor. */
@Injectable()
export class HeartbeatsService {
  readonly #supervisor = new SupervisorReports();
  readonly #lister = new AttemptLister();
  readonly #cores = countCores();
  readonly #machine: MachineMonitor;
  /** An ID that changes with every start of the service. */
  readonly #epoch: string;
  #highestTerm = 0;
  /** What the stop of this node does with its running items. */
  stopNote: string | undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    @Inject(NEW_ID) createId: () => string,
    private readonly settings: ExecutorSettings,
    private readonly shell: ExecutorShell,
    private readonly workers: WorkersService,
    private readonly outputMonitor: PendingOutputMonitor,
    private readonly record: NodeRecord,
    private readonly retirement: RetirementWatch,
    private readonly contact: Contact,
  ) {
    this.#machine = new MachineMonitor(clock, settings.DAS_HOME);
    this.#epoch = createId();
  }

  /**
   * Called when this node learns of a new leader. Sends a heartbeat immediately, so that the leader can assign work to this node without
   * waiting for the next regular heartbeat.
   */
  handleTerm(term: number): void {
    if (term <= this.#highestTerm) return;
    this.#highestTerm = term;
    this.#lister.startAgain();
    this.send();
  }

  send(): void {
    this.contact.recordHeartbeat();
    const { slots, draining } = this.shell.state;
    const pendingOutput = this.outputMonitor.look();
    const workerFault = describeStartFailures(this.workers.pools.startFailures);
    const attempts = this.shell.attempts.list();
    this.#reportToSupervisor(slots, attempts.length, workerFault ?? pendingOutput.warning);
    this.bus.publish(executorHeartbeat, {
      node: this.bus.node,
      epoch: this.#epoch,
      slots,
      draining,
      ...this.record.identity,
      ...(this.retirement.isDraining && { drained: true }),
      ...describeNodeRequests(this.settings),
      labels: this.settings.DAS_LABELS,
      ...(knownNewOptions.length > 0 && { newOptions: [...knownNewOptions] }),
      cores: this.#cores,
      ...this.#describeWorkers(),
      ...this.#lister.list(attempts),
      rssBytes: process.memoryUsage.rss(),
      pendingOutput,
      workerFault,
      machine: this.#machine.measure(),
    });
  }

  #describeWorkers() {
    const { pools, limits, python, sandbox, sandboxWarning, sharesWritable, tools } = this.workers;
    const { cgroupLimits } = tools.reaper;
    return {
      limits,
      workerMemoryBytes: limits.total.memoryBytes,
      gpus: pools.gpus,
      python: python.version,
      workers: pools.size,
      // The mode `none` would mean that the node runs scripts unconfined.
      sandbox: pools.sandboxRefusal ? undefined : sandbox.layer,
      sandboxWarning,
      ...(sharesWritable && { sharesWritable }),
      ...(cgroupLimits === undefined ? {} : { cgroupLimits: [...cgroupLimits] }),
    } satisfies Partial<ExecutorHeartbeat>;
  }

  #reportToSupervisor(slots: number, attempts: number, warning: string | undefined): void {
    const report = {
      isConnected: this.bus.connected,
      slots,
      attempts,
      warning,
      epoch: this.#epoch,
      stopNote: this.stopNote,
    };
    const { sandboxRefusal } = this.workers.pools;
    this.#supervisor.report({ ...report, ...(sandboxRefusal && { lacksSandbox: true }) }, this.clock.monotonic());
  }
}
