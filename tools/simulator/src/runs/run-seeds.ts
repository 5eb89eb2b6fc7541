import { InvariantViolation } from '../cluster/invariant-checker.js';
import type { SimulationOptions } from '../cluster/options.js';
import { simulate } from './simulate.js';

/** Results of many seeds. */
export interface Seeds {
  readonly runs: number;
  readonly virtualMs: number;
  readonly faults: ReadonlyMap<string, number>;
  readonly broken: readonly { readonly seed: number; readonly message: string }[];
  /** The logs of the traced runs. */
  readonly log: readonly string[];
}

/** Number of failed seeds after which the run stops. More failed seeds would add no information. */
const brokenMax = 10;

/** Runs seeds one after the other. @throws any error that is not an {@link InvariantViolation}, because it is a defect of the simulator. */
export function runSeeds(from: number, to: number, options: (seed: number) => SimulationOptions): Seeds {
  const faults = new Map<string, number>();
  const broken: { seed: number; message: string }[] = [];
  const log: string[] = [];
  let runs = 0;
  let virtualMs = 0;
  for (let seed = from; seed <= to && broken.length < brokenMax; seed += 1) {
    runs += 1;
    try {
      const run = simulate(seed, options(seed));
      virtualMs += run.virtualMs;
      log.push(...run.cluster.log);
      for (const [kind, count] of run.faults) faults.set(kind, (faults.get(kind) ?? 0) + count);
    } catch (error) {
      if (!(error instanceof InvariantViolation)) throw error;
      log.push(...error.log);
      broken.push({ seed, message: error.message });
    }
  }
  return { runs, virtualMs, faults, broken, log };
}
