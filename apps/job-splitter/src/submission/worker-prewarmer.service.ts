import { type JobSpec, isSandboxed, workersExpected } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';

/** Minimum time between two equal announcements (ms). All nodes receive them, and keep their fresh workers for at least five minutes. */
const repeatMs = 60_000;

/** Returns whether the job can use a worker that any node has started in advance. */
function usesFreshWorkers(spec: JobSpec): boolean {
  const { venv, read, write, placement, gpus = 0 } = spec.options;
  return isSandboxed(spec) && gpus === 0 && (venv ?? read ?? write ?? placement) === undefined;
}

/** Lets the nodes start workers while a job is split or uploaded, so that its first parts do not wait for them. */
@Injectable()
export class WorkerPrewarmerService {
  /** Time of the last announcement for each kind of worker (monotonic ms). */
  readonly #announcedMs = new Map<string, number>();

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
  ) {}

  /** Announces the kind of worker that the job needs. A lost announcement only costs time. */
  announce(spec: JobSpec): void {
    if (!usesFreshWorkers(spec)) return;
    const kind = { language: spec.language, network: spec.options.network === true };
    const key = JSON.stringify(kind);
    const nowMs = this.clock.monotonic();
    if (nowMs - (this.#announcedMs.get(key) ?? -Infinity) < repeatMs) return;
    this.#announcedMs.set(key, nowMs);
    this.bus.publish(workersExpected, kind);
  }
}
