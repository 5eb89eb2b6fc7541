import { chown } from 'node:fs/promises';
import { join } from 'node:path';
import { type Ended, startProcess } from './command-line.js';
import { repository } from './harness.js';

const nobody = 65_534;

/** Resolves with the standard output of a command. @throws Error with its output if it fails. */
async function getOutput(ended: Promise<Ended>): Promise<string> {
  const { code, stdout, stderr } = await ended;
  if (code !== 0) throw new Error(`the command exited with ${code}:\n${stdout}${stderr}`);
  return stdout;
}

/** Writes the npm package into a folder, and resolves with its path. */
export async function packClone(folder: string): Promise<string> {
  const pack = ['npm', 'run', '--silent', 'package', '--', folder];
  return (await getOutput(startProcess(pack, repository, { ...process.env, NODE_ENV: undefined }).ended)).trim();
}

/** The package in the home of an ordinary user, who sees an empty folder in place of the clone. Requires root. */
export class InstalledPackage {
  readonly folder: string;
  /** The words that run a program as that user, with Node.js and Python from PATH. */
  readonly asUser: readonly string[];

  constructor(readonly home: string) {
    this.folder = join(home, '.local/lib/node_modules/das-node');
    const hideClone = ['unshare', '--mount', 'sh', '-c', 'mount -t tmpfs -o ro empty "$0" && exec "$@"', repository];
    const account = ['setpriv', `--reuid=${nobody}`, `--regid=${nobody}`, '--clear-groups'];
    const variables = [`HOME=${home}`, `PATH=${home}/.local/bin:${process.env['PATH']}`];
    this.asUser = [...hideClone, ...account, 'env', '-u', 'DAS_NODE_PROGRAM', '-u', 'NODE_OPTIONS', ...variables];
  }

  /** Packs the clone, and installs the tarball without a registry. */
  async install(): Promise<void> {
    const tarball = await packClone(this.home);
    await chown(this.home, nobody, nobody);
    await this.run(`npm install --global --offline --prefix ~/.local ${tarball}`);
  }

  /** Starts a shell command line as the user, in the home. */
  start(line: string, env: NodeJS.ProcessEnv = {}): ReturnType<typeof startProcess> {
    const { PATH, DAS_PG_BIN, DAS_PYTHON } = process.env;
    return startProcess([...this.asUser, 'sh', '-c', line], this.home, {
      PATH,
      DAS_PG_BIN,
      DAS_PYTHON,
      ...env,
    });
  }

  /** Like {@link start}, but resolves with the standard output. @throws Error if the line fails. */
  run(line: string, env?: NodeJS.ProcessEnv): Promise<string> {
    return getOutput(this.start(line, env).ended);
  }
}
