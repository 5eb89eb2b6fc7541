import type { Placement } from '@das/contracts';
import type { Targets } from '@das/ssh';
import { type PlacementOptions, parsePlacement } from '../core/options.js';
import type { ProcessIo } from '../process-io.js';
import type { Complete } from './complete.js';

/** The flags that choose machines. */
export interface MachineFlags extends PlacementOptions {
  readonly sshlogin?: readonly string[];
  readonly sshloginfile?: readonly string[];
  readonly jobs?: string;
}

/** Where the items run. */
export interface MachinePlan {
  /** The hosts of `-S` and `--sshloginfile`. Undefined without these flags. */
  readonly named?: Targets | undefined;
  readonly placement?: Placement | undefined;
  /** The text of `-j`, whose meaning depends on the number of machines. */
  readonly jobs?: string | undefined;
}

/** Reads the files of hosts, which can be pipes and so can be read only once. @throws UsageError. */
export async function planMachines(flags: MachineFlags, io: ProcessIo): Promise<Complete<MachinePlan>> {
  const { sshlogin, sshloginfile, jobs } = flags;
  // The library for SSH would delay all other jobs.
  const named =
    (sshlogin ?? sshloginfile) && (await (await import('./read-targets.js')).readTargets(sshlogin, sshloginfile, io));
  return { named, placement: parsePlacement(flags), jobs };
}
