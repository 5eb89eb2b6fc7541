import type { Range } from '@das/contracts';
import type { Clock, JobId } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';

/** A request counts for this time (ms). A client repeats it every second, until its items have an outcome. */
const keptMs = 10_000;
/** Maximum number of stored requests. An item of a forgotten request is stopped after its start. */
const requestsMax = 256;

interface AbortRequest {
  readonly job: JobId;
  readonly items: readonly number[];
  readonly untilMs: number;
}

/** Remembers which items their clients have aborted, so that those that still wait never start (ADR 6). */
@Injectable()
export class RecentAborts {
  #requests: AbortRequest[] = [];

  constructor(@Inject(CLOCK) private readonly clock: Clock) {}

  add(job: JobId, items: readonly number[]): void {
    this.#requests.push({ job, items, untilMs: this.clock.monotonic() + keptMs });
    if (this.#requests.length > requestsMax) this.#requests.shift();
  }

  /** Returns the aborted items of a part, in ascending order. */
  list({ job, from, to }: Range & { readonly job: JobId }): number[] {
    const nowMs = this.clock.monotonic();
    this.#requests = this.#requests.filter(({ untilMs }) => nowMs < untilMs);
    const found = this.#requests
      .filter((request) => request.job === job)
      .flatMap(({ items }) => items.filter((item) => from <= item && item < to));
    return [...new Set(found)].sort((one, other) => one - other);
  }
}
