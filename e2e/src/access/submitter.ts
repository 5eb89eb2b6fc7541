import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readState } from '@das/cluster-home';
import type { WorkspaceManifest } from '@das/local-workspaces';
import type { Ended } from '../support/command-line.js';
import { until } from '../support/harness.js';
import { type Terminal, machineForTests } from '../pages/machine.js';
import { Rest } from '../support/rest.js';
import { tryRead } from './home-secrets.js';

/** Shell text that creates the file `held`, and waits for the file `go`. */
export const hold = 'touch held; until [ -e go ]; do sleep 0.05; done';

/** Returns shell text that expands to `secret`. So no argument list contains the secret, unless `das` puts it there. */
export const spell = (secret: string): string => `$(printf %s ${secret.slice(0, 4)} ${secret.slice(4)})`;

/** An ordinary user who runs workspace jobs. Each test gets a new folder. The constructor adds the hooks for the machine. */
export class Submitter {
  #terminal!: Terminal;

  constructor(firstLine: string) {
    const open = machineForTests(firstLine);
    beforeEach(() => {
      this.#terminal = open();
    });
  }

  get folder(): string {
    return this.#terminal.folder;
  }
  get home(): string {
    return dirname(this.folder);
  }
  get manifests(): string {
    return join(this.home, '.local/state/das/workspaces');
  }

  readonly shell = (line: string): Promise<Ended> => this.#terminal.shell(line);

  /** Resolves with the output of a shell line. @throws Error if the line fails. */
  readonly run = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await this.shell(line);
    if (code !== 0) throw new Error(`${line}: ${stdout}${stderr}`);
    return stdout.trim();
  };

  readonly waitForFile = (name: string): Promise<boolean> =>
    until(`${name} exists`, async () => readdirSync(this.folder).includes(name));

  /** Waits until the client has added the ID of the job to its manifest. The job must not end before that. */
  readonly readManifest = (job: string): Promise<WorkspaceManifest> =>
    until(`${job} has a manifest`, async () => {
      const text = readdirSync(this.manifests)
        .map((name) => tryRead(join(this.manifests, name)))
        .find((one) => one.includes(job));
      return text === undefined ? undefined : (JSON.parse(text) as WorkspaceManifest);
    });

  /** Returns what a thief of the admin token has. The cluster must have no TLS. */
  async stealToken(): Promise<{ rest: Rest; token: string; natsUrl: string }> {
    const state = await readState(dirname(await this.run('echo ~/.local/state/das/*/cluster.json')));
    const token = readFileSync(state!.tokenFile, 'utf8').trim();
    return { rest: new Rest(state!.nodes[0]!.rest!, token), token, natsUrl: state!.nats!.url };
  }
}
