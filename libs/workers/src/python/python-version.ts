import { NodeIncompatibleError } from '../ports/errors.js';

/**
 * Checks that the version of an interpreter, such as `3.11.2`, is the `required` one, such as `3.11`.
 * @throws NodeIncompatibleError.
 */
export function checkPythonVersion(actual: string | undefined, required: string | undefined): void {
  if (required === undefined || actual?.startsWith(`${required}.`) === true) return;
  throw new NodeIncompatibleError(
    'PYTHON_UNAVAILABLE',
    `the script would run with Python ${actual ?? 'of an unknown version'}, not ${required}`,
    `choose an environment with Python ${required} (--set venv), or start a node with that version (DAS_PYTHON)`,
  );
}
