import { join } from 'node:path';
import { type Ended, startProcess } from '../support/command-line.js';
import { dasProgram } from '../support/harness.js';

/**
 * Runs `das` in a folder that is also the home folder of the user. The home of the cluster is `<folder>/home`. `das` returns the words that
 * start the program.
 */
export function createHomeRunner(folder: string, das: () => readonly string[] = () => [process.execPath, dasProgram]) {
  const home = join(folder, 'home');
  const start = (words: readonly string[], env: NodeJS.ProcessEnv = {}) => {
    const variables = { ...process.env, HOME: folder, DAS_SLOTS: '1', ...env };
    return startProcess([...das(), '--home', home, ...words], folder, variables);
  };
  const attempt = (words: readonly string[], env?: NodeJS.ProcessEnv): Promise<Ended> => start(words, env).ended;
  /** Returns the output. @throws Error if the command fails. */
  async function run(words: readonly string[], env?: NodeJS.ProcessEnv): Promise<string> {
    const { code, stdout, stderr } = await attempt(words, env);
    if (code !== 0) throw new Error(`das ${words.join(' ')}: ${stderr}`);
    return stdout.trim();
  }
  return { home, start, attempt, run };
}
