import { addAbortListener } from 'node:events';
import type { JobSpec } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { drainEventLoop } from '@das/sandbox';
import { waitUnlessStopped } from '@das/store-client';
import { type EffectiveLimits, combineLimits } from '@das/workers';
import { Inject, Injectable } from '@nestjs/common';
import { Sandboxes } from '../../environments/sandboxes.js';
import { WorkersService } from '../../workers/workers.service.js';
import { ScriptLoader } from '../script-loader.js';
import { WorkerStopper } from '../stopping/worker-stopper.js';
import { WorkerLogs } from '../worker-logs.js';
import { toBinding } from '../worker-rules.js';
import { type Request, SharedWorker } from './shared-worker.js';
import { type GroupHost, type LoadedWorker, type OpenedWorker, type Opening, WorkerGroup } from './worker-group.js';

/** The workers of this node that run the items of several jobs at once, by worker key. */
@Injectable()
export class SharedWorkers {
  /** Returns the slots in which no attempt has a worker to itself. The owner of the attempts sets it. */
  countSlots = (): number => this.workers.slots;
  readonly #groups = new Map<string, WorkerGroup>();
  #nodeBounds: EffectiveLimits | undefined;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly workers: WorkersService,
    private readonly sandboxes: Sandboxes,
    private readonly scripts: ScriptLoader,
    private readonly logs: WorkerLogs,
  ) {}

  /** Returns the limits of a job, within the limits of the node. */
  getBounds({ options: { limits } }: JobSpec): EffectiveLimits {
    if (limits !== undefined) return combineLimits(limits, this.workers.limits);
    return (this.#nodeBounds ??= combineLimits({}, this.workers.limits));
  }

  permitsEffects(spec: JobSpec): boolean {
    return this.sandboxes.permitsEffects(spec);
  }

  /** Runs an item as soon as a worker has a place for it. */
  add(request: Request): void {
    const group = this.#groups.get(request.key) ?? new WorkerGroup(this.#createHost(request.key));
    this.#groups.set(request.key, group);
    group.add(request);
  }

  /** Returns whether the item has still waited for a worker. */
  withdraw(request: Request): boolean {
    return this.#groups.get(request.key)?.withdraw(request) === true;
  }

  /** Returns the workers without items to their pools. Must be called before another attempt acquires a worker. */
  releaseEmpty(): void {
    for (const { workers } of this.#groups.values()) for (const worker of workers) worker.closeIfEmpty();
  }

  #createHost(key: string): GroupHost {
    return {
      countFreeSlots: () => this.#groups.values().reduce((free, group) => free - group.usedSlots, this.countSlots()),
      countIdle: () => this.workers.pools.countIdle(key),
      open: (...task) => this.#open(...task),
      adopt: (...opened) => this.#adopt(...opened),
      onEmpty: (group) => void (this.#groups.get(key) === group && this.#groups.delete(key)),
    };
  }

  #adopt({ pooled, setup, unowned }: LoadedWorker, group: WorkerGroup): SharedWorker {
    const onClosed = (worker: SharedWorker, isUsable: boolean): void => {
      group.workers.delete(worker);
      if (isUsable) this.workers.pools.release(pooled);
      group.dispatch();
    };
    const owner = { onChange: (unstarted?: Request) => group.dispatch(unstarted), onClosed };
    return new SharedWorker(pooled, setup, unowned, owner, this.clock);
  }

  /** What the import prints belongs to the job for which the worker is opened, as long as its item waits. */
  async #open(request: Request, { signal, onTaken, isWaiting }: Opening): Promise<OpenedWorker> {
    const { spec, assignment, bounds } = request;
    const [setup] = await Promise.all([this.sandboxes.open(spec), waitUnlessStopped(signal, this.scripts.fetch(spec))]);
    const acquiring = this.workers.pools.acquire(toBinding(request, setup, this.logs));
    onTaken();
    const pooled = await acquiring;
    pooled.items = undefined;
    const unowned = this.logs.openUnowned(pooled, assignment, bounds, setup.mask);
    if (pooled.loaded) return { pooled, setup, unowned };
    pooled.onPrint = (stream, text) => (isWaiting() ? request.openLog(setup.mask) : unowned)(stream, text);
    const stopper = new WorkerStopper(this.clock, spec.options.timeoutMs, bounds.wallMs, () => false);
    stopper.setWorker(pooled);
    using _ = addAbortListener(signal, () => pooled.kill());
    try {
      const task = { spec, assignment, signal, run: { bounds, stopper, setup } };
      const failed = await this.scripts.tryLoad(pooled, task);
      await drainEventLoop();
      return failed ?? { pooled, setup, unowned };
    } finally {
      if (!pooled.loaded) pooled.kill();
    }
  }
}
