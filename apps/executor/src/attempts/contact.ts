import { type Checkpoint, effectsSilenceMs, stageOutput } from '@das/contracts';
import type { Clock } from '@das/kernel';
import type { ServiceBus } from '@das/messaging';
import { BUS, CLOCK } from '@das/platform';
import { RefusedError, StoreClient } from '@das/store-client';
import { Inject, Injectable } from '@nestjs/common';
import { toAttemptRef } from './parts/commit-request.js';
import type { PartContext } from './parts/part-context.js';

/** A longer pause between two heartbeats may have cost the node its attempts (ms). */
const stallMs = effectsSilenceMs / 3;
/** An assignment that arrives so soon after a stall or an outage can be much older (ms). */
const backlogMs = 5_000;

/** Notices when this node has lost contact with its cluster. Its attempts may then run elsewhere, and must not start items with effects. */
@Injectable()
export class Contact {
  /** Both times come from the wall clock, because the monotonic one stops while a machine sleeps. */
  #heartbeatAt: number;
  #lostAt = Number.NEGATIVE_INFINITY;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(BUS) private readonly bus: ServiceBus,
    private readonly store: StoreClient,
  ) {
    this.#heartbeatAt = clock.now();
  }

  /** Must be called with each heartbeat. */
  recordHeartbeat(): void {
    if (this.isLost) this.#lostAt = this.clock.now();
    this.#heartbeatAt = this.clock.now();
  }

  get isLost(): boolean {
    return !this.bus.connected || this.clock.now() - this.#heartbeatAt > stallMs;
  }

  /**
   * Must be called before the first item of an attempt starts. If contact was lost since its assignment, waits until the store confirms it.
   * @throws RefusedError; StoppedError.
   */
  async confirm(context: PartContext): Promise<void> {
    const isInDoubt = this.isLost || context.assignedAt <= this.#lostAt + backlogMs;
    if (isInDoubt && context.mayHaveEffects()) await this.#ask(context, false);
  }

  /** Gives this run the checkpoint of an earlier one, if the part has one. @throws RefusedError; StoppedError. */
  resume(context: PartContext): Promise<Checkpoint | undefined> {
    return this.#ask(context, true);
  }

  async #ask(context: PartContext, resumes: boolean): Promise<Checkpoint | undefined> {
    const request = { attempt: toAttemptRef(context), runId: context.runId, rows: [], resumes };
    const { body } = await this.store.askUntilReply(stageOutput, request, context.signal);
    if (body.outcome !== 'staged') throw new RefusedError(body.outcome);
    if (body.isReplaced === true) throw new RefusedError('staleAttempt');
    return body.checkpoint;
  }
}
