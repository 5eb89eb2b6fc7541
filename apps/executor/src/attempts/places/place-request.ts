import type { Assignment, JobSpec } from '@das/contracts';
import type { SecretMask } from '@das/environments';
import type { EffectiveLimits, LogListener, PlacedWork, RunResult, WorkSink } from '@das/workers';
import type { RunDetails } from '../parts/part-context.js';
import type { FailedImport } from '../script-loader.js';

/** The end of an item that a worker has taken. If the worker has died, the other fields say why. */
export interface PlacedResult extends Pick<RunDetails, 'reason' | 'memory'> {
  readonly result: RunResult;
  /** False if the worker was killed because of another item. */
  readonly isSuspect: boolean;
  /** True if the worker has died by itself while several items ran. */
  readonly hasOtherSuspects?: boolean;
}

/** An item that needs a place in a worker. `Seat` is the worker that has taken it. */
export interface PlaceRequest<Seat> {
  readonly spec: JobSpec;
  readonly assignment: Assignment;
  /** The key of the job's workers on this node. */
  readonly key: string;
  readonly bounds: EffectiveLimits;
  readonly work: PlacedWork;
  readonly sink: WorkSink;
  /** Called when a worker takes the item, and without one if that worker has not begun it. */
  readonly onSeat: (seat: Seat | undefined) => void;
  /** Returns the listener that adds text to the log of the item. */
  readonly openLog: (mask: SecretMask) => LogListener;
  /** Returns whether the worker must take no further item after this one, and whether the item possibly still runs. */
  readonly readDamage: () => 'spent' | 'givenUp' | undefined;
  readonly resolve: (end: PlacedResult | FailedImport) => void;
  readonly reject: (error: unknown) => void;
}
