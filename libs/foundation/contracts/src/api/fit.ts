import { toIsoString } from '@das/kernel';
import { Fault } from '../errors.js';
import { areVersionsCompatible, softwareVersion } from '../nodes/version.js';
import type { JoinRequest } from './join-messages.js';

const clockDifferenceMsMax = 300_000;

/** Checks the clock and the version of a machine that joins. @throws Fault NODE_MISMATCH with both values. */
export function checkFit({ clock, version }: Pick<JoinRequest, 'clock' | 'version'>, now: number): void {
  if (Math.abs(clock - now) > clockDifferenceMsMax)
    throw new Fault(
      'NODE_MISMATCH',
      `the machine has the time ${toIsoString(clock)}, and the cluster ${toIsoString(now)}`,
      {
        hint: 'set the wrong clock, for example with timedatectl set-ntp true, and repeat the command',
      },
    );
  if (!areVersionsCompatible(version, softwareVersion))
    throw new Fault(
      'NODE_MISMATCH',
      `the machine has the version ${JSON.stringify(version)}, and the cluster ${softwareVersion}`,
      {
        hint: 'install the version of the cluster, and repeat the command',
      },
    );
}
