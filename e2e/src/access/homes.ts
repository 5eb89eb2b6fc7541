import { type Ended, callDas, startProcess } from '../support/command-line.js';
import { dasProgram, userHome } from '../support/harness.js';

/** The commands that start or stop other processes. */
const spawned = new Set(['up', 'join', 'down', 'restart', 'backup', 'restore', 'doctor', 'rotate-keys']);

/** Runs `das` for the cluster in `home`. Most commands run in the process of the test. `env` adds to its variables. */
export function runAtHome(
  home: string,
  words: readonly string[],
  folder: string,
  env: NodeJS.ProcessEnv,
  input?: string,
): Promise<Ended> {
  const all = ['--home', home, ...words];
  const variables = { ...process.env, ...userHome, ...env };
  return words.some((word) => spawned.has(word))
    ? startProcess([process.execPath, dasProgram, ...all], folder, variables, input).ended
    : callDas(all, folder, variables, input);
}
