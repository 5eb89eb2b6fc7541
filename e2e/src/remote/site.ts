// Two machines in one cluster: the submitter's runs `node-1`, and the other one `lab-2`, which gets only remote parts. By default, each has one slot.
import { spawn } from 'node:child_process';
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { PartView } from '@das/contracts';
import { getJoinHome, readState } from '@das/cluster-home';
import { type Mosquitto, startMosquitto } from '@das/testing';
import { explainFailures, needs } from '@das/testing/run';
import type { Ended } from '../support/command-line.js';
import { User, firstWord } from '../faults/network/programs.js';
import { until } from '../support/harness.js';
import { type Terminal, machineForTests } from '../pages/machine.js';
import { readLines } from '../support/processes.js';
import type { Rest } from '../support/rest.js';
import { TwoMachines } from '../support/two-machines.js';
import { Lab, type LabOptions } from './lab.js';
import { listSoftwareProcesses, listFuseProcesses } from './link.js';

interface SiteOptions extends Pick<LabOptions, 'detectors'> {
  /** Number of nodes on the submitter's machine. @default 1 */
  readonly nodes?: number;
  /** Number of slots of each of these nodes. @default 1 */
  readonly slots?: number;
  /** The hard limit of `lab-2`. @default the test's limit */
  readonly labOpenFiles?: number;
}

/** The port of the submitter's machine for `das join --via`. */
export const relayPort = 7_000;
const mqttPort = 1_883;

/** The constructor adds the hooks that start the cluster before the tests of a file, and stop it after them. */
export class RemoteSite {
  readonly machines = new TwoMachines();
  lab!: Lab;
  /** Each test gets a new terminal of the submitter. */
  terminal!: Terminal;
  /** A client of `node-1`. */
  rest!: Rest;
  readonly #labs: Lab[] = [];
  #user: User | undefined;
  #broker: Mosquitto | undefined;

  constructor(labSlots = 1, { nodes = 1, slots = 1, detectors, labOpenFiles }: SiteOptions = {}) {
    needs('mount', 'iproute', 'fuse', 'system-bubblewrap');
    if (process.env['DAS_TEST_BUS'] === 'mqtt') needs('mosquitto');
    const { machines } = this;
    beforeAll(() => this.#createMachines());
    afterAll(() => Promise.all([this.#user?.close(), ...this.#labs.map((lab) => lab.shell('das down'))]));
    // A home in /tmp would fall under the rules for temporary files.
    const options = { network: machines.first, home: '/home/ada', detectors };
    const open = machineForTests(
      () =>
        `${this.#brokerSettings} DAS_SLOTS=${slots} das up --nodes ${nodes} --bind ${machines.firstAddress} --relay-port ${relayPort} --detach`,
      options,
    );
    afterAll(() => this.#broker?.stop());
    afterAll(() => machines.remove());
    beforeAll(async () => {
      this.terminal = open();
      await this.#connect();
      this.lab = (await this.addLab('lab-2', { slots: labSlots, detectors, openFiles: labOpenFiles })).lab;
    });
    beforeEach(() => {
      this.terminal = open();
    });
    // The job of a failed test must not keep the only slot of a node. In a folder without jobs, `last` is the newest of all.
    afterEach(() => this.terminal.shell('cd /; das cancel last'));
  }

  /** The path at which the test finds the home of the submitter. */
  get home(): string {
    return dirname(this.terminal.folder);
  }

  /** The folder with the state and the logs of `node-1`. */
  get clusterHome(): string {
    const folder = join(this.home, '.local/state/das');
    const hasState = (name: string) => readLines(join(folder, name, 'cluster.json')).length > 0;
    return join(folder, readdirSync(folder).find(hasState)!);
  }

  /** Resolves with the output of a line of the submitter. @throws Error if the line fails. */
  readonly run = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await this.terminal.shell(line);
    if (code !== 0) throw new Error(`${line}: ${stdout}${stderr}`);
    return stdout.trim();
  };

  /** Joins a further machine with the line that `das node invite` prints. It shares the network of `lab-2`. */
  async addLab(
    name: string,
    options: Omit<LabOptions, 'network'> = {},
    flags = '',
  ): Promise<{ lab: Lab; joined: Ended }> {
    const lab = new Lab(name, { ...options, network: this.machines.second });
    this.#labs.push(lab);
    explainByLog(getJoinHome(join(lab.home, 'das')), name);
    const [line] = /echo \S+ \| das join \S+ -/.exec(await this.run('das node invite'))!;
    const joined = await lab.shell(`${line} --name ${name} --detach ${flags}`);
    expect(joined).toMatchObject({ code: 0 });
    await until(`${name} has a sandbox`, async () =>
      (await this.rest.nodes()).some((node) => node.name === name && node.sandbox),
    );
    return { lab, joined };
  }

  /** Returns the attempts of a job on a node. */
  async listAttempts(node = 'lab-2', job = 'last'): Promise<PartView['attempts']> {
    const parts = await this.rest.parts(job);
    return parts.flatMap(({ attempts }) => attempts.filter((attempt) => attempt.node === node));
  }

  /** Returns whether a node has committed a part of the newest job. */
  readonly hasCommitted = async (node = 'lab-2'): Promise<boolean> =>
    (await this.listAttempts(node)).some(({ state }) => state === 'committed');

  /** Returns whether a worker has a FUSE mount. */
  hasMount(): boolean {
    const all = listFuseProcesses(this.machines);
    const kept = listSoftwareProcesses(this.machines);
    return all.some((pid) => !kept.includes(pid));
  }

  async waitUntilUnmounted(): Promise<void> {
    await until('no mount and no remote worker is left', async () => !this.hasMount());
  }

  async #createMachines(): Promise<void> {
    const { first, firstAddress } = this.machines;
    await this.machines.make();
    if (process.env['DAS_TEST_BUS'] === 'mqtt')
      this.#broker = await startMosquitto([`listener ${mqttPort} ${firstAddress}`], (words) => first.enter(words));
  }

  get #brokerSettings(): string {
    const url = `mqtt://${this.machines.firstAddress}:${mqttPort}`;
    return this.#broker === undefined ? '' : `DAS_MQTT_URL=${url} DAS_MQTT_PASSWORD=${this.#broker.token}`;
  }

  async #connect(): Promise<void> {
    const home = this.clusterHome;
    explainByLog(home, 'node-1');
    const forwarder = [process.execPath, join(__dirname, '../faults/network/on-host.mjs'), 'user'];
    const [program = '', ...words] = this.machines.first.enter(forwarder);
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: join(home, 'ca.crt') };
    const child = spawn(program, words, { env, stdio: ['ignore', 'ignore', 'ignore', 'ipc'] });
    this.#user = new User(child);
    await firstWord(child, 'the user');
    const token = readFileSync(join(home, 'token'), 'utf8').trim();
    this.rest = this.#user.rest((await readState(home))!.nodes[0]!.rest!, token);
  }
}

function explainByLog(home: string, node: string): void {
  const read = () => readLines(join(home, 'log', `${node}.log`)).map((line) => `  ${line.slice(0, 300)}`);
  explainFailures(() => [`log of ${node}:`, ...read().slice(-12)].join('\n'));
}
