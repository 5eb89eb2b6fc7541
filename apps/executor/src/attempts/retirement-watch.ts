import process from 'node:process';
import { type ExecutorState, decideRetirement } from '@das/execution';
import type { Clock } from '@das/kernel';
import type { ExecutorConfig } from '../config.js';

/** Asks the supervisor to stop a node that is idle, or whose time is over. */
export class RetirementWatch {
  #seen: ExecutorState | undefined;
  #seenAt = 0;
  /** True if the node must accept no more attempts. */
  isDraining = false;

  constructor(
    private readonly clock: Clock,
    private readonly settings: Pick<ExecutorConfig, 'DAS_IDLE_EXIT_MS' | 'DAS_DRAIN_AT_MS'>,
  ) {}

  /** Must be called regularly. */
  check(state: ExecutorState): void {
    const now = this.clock.monotonic();
    // Each event creates a new state, so this also notices an attempt that has run between two calls.
    if (state !== this.#seen) [this.#seen, this.#seenAt] = [state, now];
    const { DAS_IDLE_EXIT_MS: idleMs, DAS_DRAIN_AT_MS: drainAt } = this.settings;
    const idleForMs = state.attempts.size > 0 ? undefined : now - this.#seenAt;
    const decision = decideRetirement({ idleMs, drainAt }, idleForMs, this.clock.now());
    this.isDraining ||= decision !== 'work';
    if (typeof decision === 'string') return;
    if (process.send) process.send({ kind: 'retired', message: decision.stop }, undefined, undefined, () => undefined);
    else process.kill(process.pid, 'SIGTERM');
  }
}
