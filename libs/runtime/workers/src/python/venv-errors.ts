import { NodeIncompatibleError } from '../ports/errors.js';

/**
 * Returns the error for a virtual environment that cannot be used on this node. `message` names the reason, and `hint` the necessary
 * change.
 */
export const createIncompatibleError = (message: string, hint: string): NodeIncompatibleError =>
  new NodeIncompatibleError('VENV_UNAVAILABLE', message, hint);

export const createNotFoundError = (folder: string): NodeIncompatibleError =>
  createIncompatibleError(
    `there is no folder ${folder}`,
    `create the virtual environment on each node that should run such jobs (python3 -m venv ${folder}), or on a shared file system`,
  );

export const createNotVenvError = (folder: string, reason: string): NodeIncompatibleError =>
  createIncompatibleError(
    `${folder} is not a virtual environment: ${reason}`,
    'specify the folder that python3 -m venv or conda created',
  );

const formatReadHint = (folder: string): string =>
  `the operator of the node can permit it with DAS_SCRIPT_READ_PATHS: add ${folder} or one of its parent folders, and restart the node`;

/** Scripts are not allowed to read `folder`, which contains the environment or its installation of Python. */
export class VenvClosedError extends NodeIncompatibleError {
  constructor(
    what: string,
    readonly folder: string,
  ) {
    super('VENV_UNAVAILABLE', `scripts may not read ${what}`, formatReadHint(folder));
  }
}

/** Returns the error for a file of an environment that is a link to a place that scripts cannot read. */
export const createOutsideLinkError = (what: string): NodeIncompatibleError =>
  createIncompatibleError(`scripts may not read ${what}`, formatReadHint('the folder that it links to'));

/** Returns the error for an environment whose interpreter failed in a test. `output`: the output of the interpreter. */
export const createNotRunnableError = (folder: string, output: string): NodeIncompatibleError =>
  createIncompatibleError(
    `the Python of the virtual environment ${folder} cannot run scripts: ${output}`,
    'it must be Python 3.9 or newer, and the script user must be able to read and run it and the installation that it was created from',
  );
