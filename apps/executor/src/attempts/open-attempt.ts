import type { Assignment, JobSpec } from '@das/contracts';
import type { Environment, Slot } from '@das/environments';
import type { Commit } from '@das/executor-core';
import type { FinishedAttempt } from '../output/pending-commit.js';
import type { DivisionListener } from './parts/part-recall.js';
import type { AttemptProgress } from './progress-meter.js';
import type { WorkingAttempt } from './running-items.js';

/** An attempt, as `OpenAttempts` controls it. The class `Attempt` describes the members. */
export interface OpenAttempt {
  readonly spec: JobSpec;
  readonly assignment: Assignment;
  readonly environment: Pick<Environment, 'remote'>;
  readonly working: WorkingAttempt | undefined;
  readonly hasRunningEffects: boolean;
  prepare(): void;
  run(slot: Slot, onDivided: DivisionListener): Promise<Commit>;
  finish(commit: Commit): Promise<FinishedAttempt>;
  close(isCommitted: boolean): Promise<void> | undefined;
  stop(): Promise<void>;
  abortItems(items: ReadonlySet<number>): Promise<void> | void;
  finishEarly(graceMs?: number): boolean;
  preventStart(): { readonly unstarted?: boolean };
  describeReturn(): { readonly unstarted?: boolean; readonly mayHaveEffects?: boolean };
  getProgress(): AttemptProgress;
}
