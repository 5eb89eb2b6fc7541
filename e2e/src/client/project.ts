import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { startProcess } from '../support/command-line.js';
import { repository, writeFiles } from '../support/harness.js';

/** Returns the TypeScript blocks of a page as one program. */
export const readProgram = (page: string): string =>
  [...readFileSync(join(repository, page), 'utf8').matchAll(/^```ts\n(.*?)^```/gms)].map(([, code]) => code).join('\n');

/** The project of a user of `@das-node/client`, in a folder outside the clone. */
export class Project {
  constructor(readonly folder: string) {}

  /** Creates an empty project with the client. Returns the path of the tarball. */
  async install(clone = repository): Promise<string> {
    await writeFiles(this.folder, { 'package.json': '{ "type": "module" }' });
    return this.addClient(clone);
  }

  /** Packs the client of a clone, and installs the tarball without a registry. Returns its path. */
  async addClient(clone = repository): Promise<string> {
    const tarball = await this.run(['npm', '--prefix', clone, 'run', '--silent', 'package:client', '--', this.folder]);
    await this.run(['npm', 'install', '--offline', '--no-audit', '--no-fund', tarball.trim()]);
    return tarball.trim();
  }

  /** Adds packages from the clone, in place of an installation from the registry. */
  link(...names: string[]): void {
    for (const name of names) {
      const link = join(this.folder, 'node_modules', name);
      mkdirSync(dirname(link), { recursive: true });
      symlinkSync(join(repository, 'node_modules', name), link);
    }
  }

  /** Starts a program that sees no variable of the test except `PATH`. */
  start(words: readonly string[], env: NodeJS.ProcessEnv = {}): ReturnType<typeof startProcess> {
    return startProcess(words, this.folder, { PATH: process.env['PATH'], HOME: this.folder, ...env });
  }

  /** Like {@link start}, but resolves with the standard output. @throws Error if the program fails. */
  async run(words: readonly string[], env?: NodeJS.ProcessEnv): Promise<string> {
    const { child, ended } = this.start(words, env);
    const { code, stdout, stderr } = await ended;
    if (code !== 0) throw new Error(`${words.join(' ')} exited with ${code ?? child.signalCode}:\n${stdout}${stderr}`);
    return stdout;
  }

  /** Runs the compiler of the clone. */
  compile(...args: string[]): Promise<string> {
    return this.run([join(repository, 'node_modules/.bin/tsc'), ...args]);
  }
}
