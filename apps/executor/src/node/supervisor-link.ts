import { channel } from 'node:diagnostics_channel';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import process from 'node:process';
import { type ExecutorHeartbeat, type LocalReport, softwareVersion } from '@das/contracts';
import { CLOCK, localReportChannel } from '@das/platform';
import { type ExecutorState, decideRetirement } from '@das/executor-core';
import { type Clock, tryOr } from '@das/kernel';
import { Inject, Injectable } from '@nestjs/common';
import { type ExecutorConfig, ExecutorSettings } from '../config.js';

/** The supervisor writes a file for each report. So a mere change of the load is reported at most this often (ms). */
const loadEveryMs = 5_000;

/** Reports the state of the executor to the supervisor, for `das status`. */
export class SupervisorReports {
  #last = { state: '', attempts: 0, at: -Infinity };

  /** Sends the report if it has changed. `now` is the monotonic time (ms). */
  report({ attempts, ...facts }: Omit<LocalReport, 'version'>, now: number): void {
    const state = JSON.stringify(facts);
    const isLoadDue = attempts !== this.#last.attempts && now - this.#last.at >= loadEveryMs;
    if (state === this.#last.state && !isLoadDue) return;
    this.#last = { state, attempts, at: now };
    const report = { ...facts, warning: facts.warning?.slice(0, 1_000), attempts, version: softwareVersion };
    channel(localReportChannel).publish(report);
  }
}

/** Returns whether this machine requests nodes, and why none arrives. `das alloc` and the supervisor write both facts into the home. */
export function describeNodeRequests({
  DAS_HOME,
  DAS_AUTOSCALED,
}: ExecutorConfig): Pick<ExecutorHeartbeat, 'requestsNodes' | 'requestDelay'> {
  if (!existsSync(resolve(DAS_HOME, 'allocators'))) return DAS_AUTOSCALED === 'true' ? { requestsNodes: true } : {};
  const delay = tryOr(() => readFileSync(resolve(DAS_HOME, 'allocation-delay'), 'utf8'), undefined);
  return { requestsNodes: true, ...(delay !== undefined && { requestDelay: delay.slice(0, 250) }) };
}

/** Asks the supervisor to stop a node that is idle, or that has reached its time limit. */
@Injectable()
export class RetirementWatch {
  #seen: ExecutorState | undefined;
  #seenAt = 0;
  /** True if the node must accept no more attempts. */
  isDraining = false;

  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(ExecutorSettings) private readonly settings: Pick<ExecutorConfig, 'DAS_IDLE_EXIT_MS' | 'DAS_DRAIN_AT_MS'>,
  ) {}

  /** Must be called regularly. */
  check(state: ExecutorState): void {
    const now = this.clock.monotonic();
    // Each event creates a new state, so this also notices an attempt that has run between two calls.
    if (state !== this.#seen) {
      this.#seen = state;
      this.#seenAt = now;
    }
    const { DAS_IDLE_EXIT_MS: idleMs, DAS_DRAIN_AT_MS: drainAt } = this.settings;
    const idleForMs = state.attempts.size > 0 ? undefined : now - this.#seenAt;
    const decision = decideRetirement({ idleMs, drainAt }, idleForMs, this.clock.now());
    this.isDraining ||= decision !== 'work';
    if (typeof decision === 'string') return;
    if (process.send) process.send({ kind: 'retired', message: decision.stop }, undefined, undefined, () => undefined);
    else process.kill(process.pid, 'SIGTERM');
  }
}
