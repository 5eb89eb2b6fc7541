import type { Clock } from '@das/kernel';
import { NotStartedError } from '../launch/errors.js';
import { readLandlockProbeSource } from '../launch/program-files.js';
import { probeInterpreter } from './find-python.js';

/** Returns the version of Landlock, or 0 if the kernel lacks it. Node.js cannot make this system call. @throws NotStartedError. */
export async function readLandlockVersion(python: string, clock: Clock): Promise<number> {
  const args = ['-I', '-S', '-c', readLandlockProbeSource()];
  const { output, reason, signal } = await probeInterpreter(python, args, undefined, clock);
  if (reason === undefined) return Number(output);
  // The system call filters of some containers kill a process that makes an unknown call.
  if (signal === 'SIGSYS') return 0;
  throw new NotStartedError(`${python} cannot ask for the version of Landlock: ${reason}`);
}
