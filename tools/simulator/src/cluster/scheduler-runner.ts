import { type JobRecord, type NodeFit, type OpenPart, Fault, isSandboxed } from '@das/contracts';
import {
  type LoadedJob,
  type SchedulerEffect,
  type SchedulerEvent,
  type SchedulerState,
  saveTimeoutMs,
  toPermanentFailure,
  assignTimeoutMs,
} from '@das/scheduler';
import { assertNever } from '@das/kernel';
import type { Environment } from './environment.js';
import type { Process } from './machine.js';

type Of<K extends SchedulerEffect['kind']> = Extract<SchedulerEffect, { kind: K }>;

/** Timeouts of most requests (ms). */
const callOptions = { timeoutMs: 5_000, tryMs: 2_000 };
/** Timeouts of assignments (ms). */
const assignOptions = { timeoutMs: assignTimeoutMs, tryMs: assignTimeoutMs };

/** Performs the effects of a scheduler and passes the replies to it. */
export class SchedulerRunner {
  #nextPlanAt: number | undefined;

  constructor(
    private readonly cluster: Environment,
    private readonly process: Process,
    private readonly step: (scheduler: SchedulerState, event: SchedulerEvent) => void,
    private readonly endTerm: (term: number) => void,
  ) {}

  perform(scheduler: SchedulerState, effect: SchedulerEffect): void {
    switch (effect.kind) {
      case 'save':
        return this.#save(scheduler, effect);
      case 'send':
        return this.#send(scheduler, effect);
      case 'stop':
        return this.#stop(effect);
      case 'advance':
        return this.#advance(scheduler, effect);
      case 'expire':
        return this.cluster.store.ask(this.process, 'expireJob', { job: effect.job }, callOptions, () => undefined);
      case 'readJobs':
        return this.#readJobs(scheduler, effect.epoch, []);
      case 'wakeJobs':
        return this.cluster.store.ask(this.process, 'wakeJobs', {}, { timeoutMs: 2_000, tryMs: 2_000 }, (outcome) =>
          this.step(scheduler, { kind: 'jobsWoken', page: toResult(outcome).reply }),
        );
      case 'readJob':
        return this.#readJob(scheduler, effect);
      case 'readParts':
        return this.#readParts(scheduler, effect, []);
      case 'readRange':
        return this.cluster.store.ask(this.process, 'loadParts', effect.read.request, callOptions, (outcome) =>
          this.step(scheduler, { kind: 'rangeRead', read: effect.read, ...toResult(outcome) }),
        );
      case 'note':
        return this.cluster.say(() => `${effect.job}: ${effect.message}`);
      case 'wait':
        return this.process.runAfter(effect.ms, () => this.step(scheduler, { kind: 'waited', epoch: effect.epoch }));
      case 'planAgain':
        return this.#planAgain(scheduler);
      case 'termEnded':
        this.cluster.say(
          () => `${this.process.name}: term ${scheduler.term} has ended, the current term is ${effect.current}`,
        );
        return this.endTerm(scheduler.term);
      default:
        return assertNever(effect);
    }
  }

  #planAgain(scheduler: SchedulerState): void {
    const at = (this.#nextPlanAt = this.process.readClock());
    this.process.runAfter(0, () => {
      if (this.#nextPlanAt !== at) return;
      this.#nextPlanAt = undefined;
      this.step(scheduler, { kind: 'tick' });
    });
  }

  #save(scheduler: SchedulerState, { request }: Of<'save'>): void {
    const { writeSeq } = request.leaderRef;
    const options = { ...callOptions, timeoutMs: saveTimeoutMs };
    this.cluster.store.ask(this.process, 'savePlan', request, options, (outcome) =>
      this.step(scheduler, { kind: 'saved', writeSeq, ...toResult(outcome) }),
    );
  }

  #send(scheduler: SchedulerState, { node, request }: Of<'send'>): void {
    const attempts = request.assignments;
    const serve = (answer: (reply: Extract<SchedulerEvent, { kind: 'sent' }>['reply']) => void): void => {
      const machine = this.cluster.machines.get(node);
      machine?.receive(() => {
        const executor = this.cluster.getNode(machine.name).executor;
        if (executor !== undefined) answer(executor.assign(request));
      });
    };
    this.cluster.bus.call(this.process, node, serve, assignOptions, (reply) => {
      if (reply !== undefined) this.step(scheduler, { kind: 'sent', node, attempts, reply });
    });
  }

  #stop({ node, request }: Of<'stop'>): void {
    const machine = this.cluster.machines.get(node);
    if (machine === undefined) return;
    this.cluster.bus.tell(this.process.name, [machine], () =>
      this.cluster.getNode(machine.name).executor?.drop(request),
    );
  }

  #advance(scheduler: SchedulerState, { epoch, request }: Of<'advance'>): void {
    this.cluster.store.ask(this.process, 'advanceJob', request, callOptions, (outcome) => {
      this.step(scheduler, { kind: 'advanceReplied', epoch, request, ...toResult(outcome) });
    });
  }

  /** Reads the jobs page by page, as the real service does. */
  #readJobs(scheduler: SchedulerState, epoch: number, before: readonly LoadedJob[]): void {
    const after = before.at(-1)?.record.spec.job;
    this.cluster.store.ask(this.process, 'loadJobs', after === undefined ? {} : { after }, callOptions, (outcome) => {
      if (outcome === undefined || outcome instanceof Fault)
        return this.step(scheduler, { kind: 'jobsRead', epoch, jobs: undefined });
      const jobs = [...before, ...outcome.reply.jobs];
      if (outcome.reply.more && outcome.reply.jobs.length > 0) return this.#readJobs(scheduler, epoch, jobs);
      this.step(scheduler, { kind: 'jobsRead', epoch, jobs });
    });
  }

  #readJob(scheduler: SchedulerState, { read }: Of<'readJob'>): void {
    this.cluster.store.ask(this.process, 'loadJobs', { job: read.job }, callOptions, (outcome) => {
      if (outcome === undefined || outcome instanceof Fault) return this.#readFailed(scheduler, read, outcome);
      this.step(scheduler, { kind: 'jobRead', read, found: outcome.reply.jobs[0] });
    });
  }

  #readParts(
    scheduler: SchedulerState,
    effect: Of<'readParts'>,
    before: readonly OpenPart[],
    earlierFits?: readonly NodeFit[],
  ): void {
    const { read } = effect;
    const { record, counts } = read.loaded;
    if (!read.wanted || (counts.open === 0 && isSandboxed(record.spec))) {
      const parts = read.wanted ? before : undefined;
      return this.#onPartsRead(scheduler, read, parts);
    }
    const { generation, spec } = record;
    const after = before.at(-1)?.part;
    this.cluster.store.ask(this.process, 'loadParts', { job: spec.job, generation, after }, callOptions, (outcome) => {
      if (outcome === undefined || outcome instanceof Fault) return this.#readFailed(scheduler, read, outcome);
      const parts = [...before, ...outcome.reply.parts];
      const fits = earlierFits ?? outcome.reply.fits;
      if (outcome.reply.more && outcome.reply.parts.length > 0) return this.#readParts(scheduler, effect, parts, fits);
      this.#onPartsRead(scheduler, read, parts, fits);
    });
  }

  #readFailed(
    scheduler: SchedulerState,
    read: Extract<SchedulerEvent, { kind: 'readFailed' }>['read'],
    fault?: Fault,
  ): void {
    this.step(scheduler, { kind: 'readFailed', read, refusal: fault && toPermanentFailure(fault) });
  }

  #onPartsRead(
    scheduler: SchedulerState,
    read: Of<'readParts'>['read'],
    parts: readonly OpenPart[] | undefined,
    fits?: readonly NodeFit[],
  ): void {
    this.step(scheduler, { kind: 'partsRead', read, parts, fits, bytesPerItem: getBytesPerItem(read.loaded.record) });
  }
}

/** Returns the reply, or the reason why a retry can never succeed, as the real service does. */
const toResult = <Reply>(outcome: { readonly reply: Reply } | Fault | undefined) =>
  outcome instanceof Fault ? { reply: undefined, refusal: toPermanentFailure(outcome) } : { reply: outcome?.reply };

/** Returns the mean size of an item. Simulated items are small, so their size never limits a part. */
const getBytesPerItem = ({ items }: JobRecord): number => (items === 0 ? 0 : 4);
