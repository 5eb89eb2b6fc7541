import type { Range } from '@das/contracts';
import type { WorkerPosition } from '../ports/runtime.js';

/** What the executor knows about a run that has ended. */
export interface RunFacts {
  /** The first item whose outcome has not been received. */
  readonly next: number;
  /** The run was cut, so the worker can be further than its messages. */
  readonly mayGoOn: boolean;
  /** The run has ended while the worker waited for the permit to start an item. */
  readonly awaitedStart: boolean;
}

/** Returns the end of the items that may have begun. A worker publishes each item before it starts it, and the end of the part after its last. */
export function findBegunEnd({ from, to }: Range, { item, startedUpTo }: WorkerPosition, run: RunFacts): number {
  if (startedUpTo !== undefined) return Math.min(Math.max(startedUpTo, run.next), to);
  if (run.mayGoOn) return to;
  if (item === undefined || item < from || item >= to) return run.next;
  return Math.max(run.awaitedStart ? item : item + 1, run.next);
}
