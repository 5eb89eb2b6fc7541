import {
  type Assignment,
  type JobSpec,
  countNeededSlots,
  benignEndReasons,
  getOpenInput,
  toAttemptKey,
} from '@das/contracts';
import { type SchedulerEffect, defaultAssignerConfig } from '@das/scheduler';
import type { MemoryData } from '@das/store-core/testing';
import type { VirtualTime } from '@das/memberlist/testing';
import { nodeCapacity } from '../workload.js';
import type { Machine, Process } from './machine.js';
import type { InvariantChecker } from './invariant-checker.js';

/**
 * A leader considers a node lost after `lostMs` without heartbeats. It must itself have been connected for at least this share of `lostMs`.
 * The share is below 1, because the simulated clocks run up to 5 % fast or slow.
 */
const clockMargin = 0.88;
/** Number of attempts that the store keeps for each part. */
const attemptsKept = 32;

type Running = { readonly spec: JobSpec; readonly assignment: Assignment };

/** Checks the actions of leaders and executors. `InvariantChecker` checks the store. */
export class Watch {
  /** The highest number of extra attempts that a node has run at the same time. */
  extrasMax = 0;
  /** The highest number of items that a node has run in places at the same time. */
  placedMax = 0;
  /** The times at which items have started under the rate of a quota. */
  readonly limitedStarts: number[] = [];

  /** Attempts that each executor process has started. */
  readonly #started = new WeakMap<Process, Set<string>>();

  /** The attempts whose workers have exited in a take-back. */
  readonly #exited = new Set<string>();

  constructor(
    private readonly time: VirtualTime,
    private readonly data: MemoryData,
    private readonly checker: InvariantChecker,
    private readonly slots: number,
  ) {}

  /**
   * Checks that each assignment was saved before it was sent. A part with {@link attemptsKept} attempts is not checked, because the store
   * has possibly deleted the saved attempt.
   */
  checkAssignments(process: Process, assignments: readonly Assignment[]): void {
    for (const { job: id, generation, part: name, attempt } of assignments) {
      const job = this.data.jobs.get(id);
      if (job === undefined || job.generation !== generation) continue;
      if (job.spec.options.placement?.['name']?.includes(process.name) === false)
        this.checker.fail('a job runs only where its placement permits', `${process.name} was sent ${id} ${name}`);
      const part = job.parts.get(name);
      const isKnown = part?.attempts.some((a) => a.attempt === attempt) === true;
      if (!isKnown && (part?.attempts.length ?? 0) < attemptsKept)
        this.checker.fail(
          'an assignment is saved before it is sent',
          `${process.name} was sent ${id} ${name}/${attempt}`,
        );
    }
  }

  /** Checks that an executor process starts an attempt only once. */
  checkStart(process: Process, attempt: string): void {
    let started = this.#started.get(process);
    if (started === undefined) this.#started.set(process, (started = new Set()));
    if (started.has(attempt))
      this.checker.fail('an executor process runs an attempt only once', `${process.name} ${attempt}`);
    started.add(attempt);
  }

  /** Checks that a node has the slots and GPUs that the jobs of its running attempts request, even if an assignment names fewer. */
  checkLoad(process: Process, running: readonly Running[]): void {
    const capacity = { ...nodeCapacity, slots: this.slots };
    let slots = 0;
    let gpus = 0;
    for (const { spec, assignment } of running) {
      if (assignment.isExtra !== true && assignment.place === undefined)
        slots += Math.max(assignment.slots ?? 1, countNeededSlots(spec.options, capacity));
      gpus += spec.options.gpus ?? 0;
    }
    this.#checkExtras(
      process,
      running.flatMap(({ spec, assignment }) => (assignment.isExtra === true ? [spec] : [])),
    );
    if (slots > capacity.slots || gpus > capacity.gpus)
      this.checker.fail('no node is overbooked', `the attempts of ${process.name} use ${slots} slots and ${gpus} GPUs`);
    this.#checkPlaces(process, running, capacity.slots - slots);
  }

  /** Checks that the items in places fit into the remaining slots. The places of one slot serve only jobs with the same worker key. */
  #checkPlaces({ name }: Process, running: readonly Running[], freeSlots: number): void {
    const placed = running.filter(({ assignment }) => assignment.place !== undefined);
    this.placedMax = Math.max(this.placedMax, placed.length);
    for (const { spec, assignment } of placed)
      if (assignment.to - assignment.from > 1 || assignment.place?.key !== spec.workerKey)
        this.checker.fail('a place holds one item of its worker key', `${name} runs ${toAttemptKey(assignment)}`);
    let slots = 0;
    for (const ofKey of Map.groupBy(placed, ({ spec }) => spec.workerKey).values()) {
      const { itemsPerSlot = 1, cpus = 1 } = ofKey[0]!.spec.options;
      slots += Math.ceil(ofKey.length / itemsPerSlot) * cpus;
    }
    if (slots > freeSlots)
      this.checker.fail('no node runs more items than it has places', `${name} needs ${slots} of ${freeSlots} slots`);
  }

  /** Only a start adds a running attempt, so a check at each start holds at every step. */
  #checkExtras({ name }: Process, specs: readonly JobSpec[]): void {
    this.extrasMax = Math.max(this.extrasMax, specs.length);
    if (specs.length > this.slots)
      this.checker.fail('a node runs no more extra attempts than it has slots', `${name} runs ${specs.length}`);
    for (const spec of specs)
      if (getOpenInput(spec)?.exclusive !== true || spec.command !== undefined || (spec.options.cpus ?? 1) > 1)
        this.checker.fail('only a pool without reserved cores gets an extra attempt', `${name} runs ${spec.job}`);
  }

  recordExit(attempt: string): void {
    this.#exited.add(attempt);
  }

  /** Checks that a leader frees a part in a take-back only after its worker has exited. */
  checkTakeBacks(effect: SchedulerEffect): void {
    for (const ended of effect.kind === 'save' ? effect.request.ended : [])
      if (ended.reason === benignEndReasons.takenBack && !this.#exited.has(toAttemptKey(ended)))
        this.checker.fail('a part that is taken back never runs at two places', toAttemptKey(ended));
  }

  /**
   * Checks that a leader considers no node lost right after a reconnect or a pause, because the leader may have missed heartbeats. Only the
   * decision counts. The leader can end attempts for it much later, if the store starts a part on a node that is already lost.
   */
  checkLoss(machine: Machine, reason: string, followsSave: boolean): void {
    // Ticks wait while a plan is saved, and keep their time. So a tick from before a pause can take effect after it.
    const hasEarlierTicks = followsSave && machine.connectedSinceMs === machine.resumedAtMs;
    if (!reason.startsWith('no heartbeat') || hasEarlierTicks) return;
    const connectedMs = this.time.now - machine.connectedSinceMs;
    if (connectedMs < defaultAssignerConfig.lostMs * clockMargin)
      this.checker.fail(
        'a disconnected leader considers no node lost',
        `${machine.name} has been connected for only ${Math.round(connectedMs)} ms`,
      );
  }
}
