import { dirname, join } from 'node:path';
import type { NodeIncompatibleError } from '../ports/errors.js';
import { type VisiblePath, resolveVisiblePath } from '@das/sandbox';
import { findCondaRevision, readVenvConfig } from './venv-config.js';
import {
  VenvClosedError,
  createOutsideLinkError,
  createNotFoundError,
  createIncompatibleError,
} from './venv-errors.js';

/** A virtual environment. The paths are valid for scripts on this node. */
export interface Venv {
  readonly folder: string;
  readonly interpreter: string;
  readonly isConda?: boolean;
  /** Folders that its workers need, and that other workers cannot read. */
  readonly reads?: readonly string[];
  /** Identifies the environment in its current state. Changes when the environment is created again. */
  readonly key: string;
}

/** The names of the interpreter that `python3 -m venv` creates, in order of preference. */
const interpreters = ['bin/python3', 'bin/python'];

/**
 * Finds the virtual or conda environment in a folder that a user named. Does not run its interpreter, and reveals nothing about folders that scripts
 * cannot read. `readable`: the folders that scripts may read, or undefined if only file permissions apply.
 * @throws NodeIncompatibleError with the reason and the necessary change; NotStartedError for temporary errors.
 */
export async function findVenv(folder: string, readable: readonly string[] | undefined): Promise<Venv> {
  const at = requireVisible(
    await resolveVisiblePath(folder, readable),
    createNotFoundError(folder),
    new VenvClosedError(`the virtual environment ${folder}`, folder),
  );
  const conda = await findCondaRevision(folder, readable);
  if (conda !== undefined) return findConda(folder, at, conda, readable);
  const { home, revision } = await readVenvConfig(folder, readable);
  const interpreter = await findInterpreter(folder, at, home, readable);
  requireBase(folder, home, await resolveVisiblePath(home, readable), home);
  return { folder: at, interpreter: interpreter.path, key: JSON.stringify([at, interpreter.real, ...revision]) };
}

/** A conda environment contains its own installation of Python. `revision` changes with each installation of packages. */
async function findConda(
  folder: string,
  at: string,
  revision: readonly number[],
  readable: readonly string[] | undefined,
): Promise<Venv> {
  const [name = ''] = interpreters;
  const real = requireVisible(
    await resolveVisiblePath(join(folder, name), readable),
    createIncompatibleError(`the conda environment ${folder} has no Python`, `run conda install -p ${folder} python`),
    createOutsideLinkError(`the Python of the conda environment ${folder}`),
  );
  return { folder: at, interpreter: join(at, name), isConda: true, key: JSON.stringify([at, real, ...revision]) };
}

/**
 * Returns the path of the interpreter in the environment. This path is usually a link. The path of its target must not be used, because
 * Python finds the packages of the environment by the path of the link.
 */
async function findInterpreter(
  folder: string,
  at: string,
  home: string,
  readable: readonly string[] | undefined,
): Promise<{ readonly path: string; readonly real: string }> {
  const [name = ''] = interpreters;
  let first: VisiblePath | undefined;
  for (const each of interpreters) {
    const visible = await resolveVisiblePath(join(folder, each), readable);
    if (visible.kind === 'shown') return { path: join(at, each), real: visible.path };
    first ??= visible;
  }
  return { path: join(at, name), real: requireBase(folder, join(folder, name), first, home) };
}

/**
 * Checks a file or folder of the Python installation from which the environment was created. Returns the path that scripts use for it.
 * `given`: the path that the environment uses for the file or folder; `home`: the folder of the installation that `pyvenv.cfg` names.
 * @throws NodeIncompatibleError if the file or folder does not exist, or if scripts cannot read it.
 */
function requireBase(folder: string, given: string, visible: VisiblePath | undefined, home: string): string {
  const path = visible?.path ?? given;
  const hint =
    'install that Python, or create the environment again with a Python of the node (python3 -m venv --clear)';
  const missing = createIncompatibleError(`the Python that ${folder} was created from does not exist: ${path}`, hint);
  const what = `the Python that the virtual environment ${folder} was created from`;
  return requireVisible(visible ?? { kind: 'missing', path }, missing, new VenvClosedError(what, dirname(home)));
}

function requireVisible(visible: VisiblePath, missing: NodeIncompatibleError, refused: NodeIncompatibleError): string {
  if (visible.kind === 'shown') return visible.path;
  throw visible.kind === 'missing' ? missing : refused;
}
