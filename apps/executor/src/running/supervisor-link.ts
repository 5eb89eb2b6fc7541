import { channel } from 'node:diagnostics_channel';
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { type ExecutorHeartbeat, type LocalReport, softwareVersion } from '@das/contracts';
import { localReportChannel } from '@das/platform';
import type { ExecutorConfig } from '../config.js';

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
  try {
    return {
      requestsNodes: true,
      requestDelay: readFileSync(resolve(DAS_HOME, 'allocation-delay'), 'utf8').slice(0, 250),
    };
  } catch {
    return { requestsNodes: true };
  }
}
