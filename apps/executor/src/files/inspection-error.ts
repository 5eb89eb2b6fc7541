import { existsSync } from 'node:fs';
import { Fault, type ReplyOf, type inspectScript } from '@das/contracts';
import { NodeIncompatibleError, WorkerExitedError, missingEnvironmentCode } from '@das/workers';
import { NotStartedError } from '@das/sandbox';
import { getErrorMessage } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';

/**
 * Converts an error that occurred while a worker parsed a script.
 * `venv`: the virtual environment whose interpreter parsed the script. If it is undefined, the node's own interpreter was used. That
 * interpreter is known to work, so if it exits, the script is the cause.
 * @throws Fault with the reason; the error itself if it is unexpected.
 */
export function createInspectionFault(error: unknown, venv: string | undefined): ReplyOf<typeof inspectScript> {
  checkInstallation();
  if (error instanceof NodeIncompatibleError) throw toIncompatibleFault(error);
  if (error instanceof NotStartedError) throw new Fault('SERVICE_UNAVAILABLE', error.message, { cause: error });
  if (!(error instanceof WorkerExitedError)) throw error;
  // systemd and Slurm signal all processes, so the parser can end before its node begins to stop.
  if (error.exit.signal === 'SIGTERM') throw new Fault('SERVICE_UNAVAILABLE', error.message, { cause: error });
  if (venv !== undefined) throw interpreterFault(venv, error);
  const message = 'the parser could not read this script (nested too deeply, or too large)';
  return { fault: { line: 1, column: 1, text: '', message } };
}

/** A node reads some of its files only when a script needs them. @throws Fault if they were removed, as after `nvm uninstall`. */
function checkInstallation(): void {
  const missing = [locateFile('package.json'), process.execPath].find((path) => !existsSync(path));
  if (missing === undefined) return;
  throw new Fault('NODE_NONE_FITS', `the installation of a running node was removed (${missing} is missing)`, {
    hint: 'run `das down` on its machine, and start again',
  });
}

/** Converts a NodeIncompatibleError to a Fault and throws it. Throws any other error unchanged. */
export function throwObjectFault(error: unknown): never {
  throw error instanceof NodeIncompatibleError ? toIncompatibleFault(error) : error;
}

/**
 * Converts a NodeIncompatibleError to a Fault. Unless the node lacks an interpreter or a sandbox, the code is SERVICE_UNAVAILABLE. This code
 * tells the client to try again, because another node may be able to handle the request.
 */
function toIncompatibleFault({ failure, message, hint }: NodeIncompatibleError): Fault {
  if (failure === 'VENV_UNAVAILABLE') return new Fault(failure, message, { field: 'venv', hint });
  if (failure === 'PYTHON_UNAVAILABLE') return new Fault(failure, message, { field: 'python', hint });
  const isLasting = failure === missingEnvironmentCode || failure === 'NODE_NONE_FITS';
  return new Fault(isLasting ? failure : 'SERVICE_UNAVAILABLE', message, { hint });
}

/**
 * Returns the fault if the interpreter of a virtual environment exited. SIGKILL means that the interpreter was too slow, or that the
 * machine had too little memory. Both problems can be temporary, so the client can retry.
 */
function interpreterFault(venv: string, error: WorkerExitedError): Fault {
  const message = `the Python of the virtual environment ${venv} ended before it had parsed the script: ${getErrorMessage(error)}`;
  if (error.exit.signal === 'SIGKILL') return new Fault('SERVICE_UNAVAILABLE', message, { cause: error });
  const hint =
    'check whether that Python can parse the script on the node; a script that is nested too deeply may also crash it';
  return new Fault('VENV_UNAVAILABLE', message, { field: 'venv', hint, cause: error });
}
