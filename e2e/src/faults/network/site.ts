import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Member, api } from '@das/contracts';
import { getJoinHome, getTokenFile } from '@das/cluster-home';
import { dasProgram, until, userHome } from '../../support/harness.js';
import { listDescendants } from '../../support/processes.js';
import type { Rest } from '../../support/rest.js';
import { type Command, watchCommand } from '../../support/two-machines.js';
import { Disk, type Remains } from './disk.js';
import { Network } from './network.js';
import { User, firstWord, onHost } from './programs.js';

/** The host that runs `das up`. Each host runs the node with its name. */
export const root = 'node-1';

/** Each boot gets its own shared memory, so that a killed Postgres leaves none behind. */
const freshMemory = ['unshare', '--ipc', '--mount', 'sh', '-c', 'mount -t tmpfs shm /dev/shm && exec "$@"', 'sh'];

/** Runs a command with the file in the first argument as /etc/hosts. */
const withNames = ['unshare', '--mount', 'sh', '-c', 'mount --bind "$0" /etc/hosts && exec "$@"'];

/** Hosts on which a test types `das up`, `das join` and other commands. No host forwards packets. */
export class Site {
  /** A client of the node {@link root}. It exists after {@link up}. */
  rest!: Rest;
  /** The hosts that have their own installation of `das`. The others use the clone. */
  readonly installations = new Map<string, { readonly program: string; readonly env: NodeJS.ProcessEnv }>();
  /** The started commands, with their hosts. */
  readonly #started = new Map<ChildProcess, string>();
  readonly #disks = new Map<string, Disk>();
  readonly #supervisors = new Map<string, Command>();
  readonly #names = new Map<string, string>();
  #joinWords: string[] = [];
  #user: User | undefined;
  #token = '';

  private constructor(
    readonly network: Network,
    private readonly folder: string,
    private readonly env: NodeJS.ProcessEnv,
  ) {}

  /** Creates the hosts. All their commands get the variables `env`. The hosts `withDisks` have their homes on disks of their own. */
  static async of(hosts: readonly string[], env: NodeJS.ProcessEnv, withDisks: readonly string[] = []): Promise<Site> {
    const folder = await mkdtemp(join(tmpdir(), 'das-site-'));
    await chmod(folder, 0o711);
    const site = new Site(await Network.of(hosts), folder, env);
    for (const host of hosts) await site.run(host, ['sh', '-c', 'echo 0 > /proc/sys/net/ipv4/ip_forward']);
    for (const host of withDisks) site.#disks.set(host, await Disk.create(join(folder, host)));
    return site;
  }

  /** Returns the path at which the test and all hosts find the home of a host. */
  getHome(host: string): string {
    const home = this.#getOwnHome(host);
    return this.#disks.get(host)?.toOuterPath(home) ?? home;
  }

  #getOwnHome(host: string): string {
    return join(this.folder, host, this.#disks.has(host) ? 'home' : '');
  }

  /** Gives a host a name, which all later commands of all hosts resolve. */
  async nameHost(host: string, name: string): Promise<void> {
    this.#names.set(host, name);
    await this.#writeNames();
  }

  /** Gives a host a new address, also while it runs, and returns it. Its name follows. */
  async changeAddress(host: string): Promise<string> {
    const address = await this.network.changeAddress(host);
    await this.#writeNames();
    return address;
  }

  #writeNames(): Promise<void> {
    const lines = [...this.#names].map(([host, name]) => `${this.network.address(host)} ${name}\n`);
    return writeFile(join(this.folder, 'names'), `127.0.0.1 localhost\n${lines.join('')}`);
  }

  start(host: string, words: readonly string[]): Command {
    const command = this.#names.size === 0 ? words : [...withNames, join(this.folder, 'names'), ...words];
    const [file = '', ...args] = this.network.on(host, this.#disks.get(host)?.on(command, this.folder) ?? command);
    const env = {
      ...process.env,
      PATH: `${process.env['PATH']}:/usr/sbin`,
      DAS_HOME: this.#getOwnHome(host),
      DAS_SLOTS: '1',
      ...userHome,
      ...this.env,
      ...this.installations.get(host)?.env,
    };
    const child = spawn(file, args, { cwd: this.folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#started.set(child, host);
    return watchCommand(child, this.getHome(host));
  }

  /** Starts `das up` or `das join`, and does not wait for it. `env`: further variables as `NAME=value`. */
  boot(host: string, args: readonly string[], env: readonly string[] = []): Command {
    const prefix = this.#disks.has(host) ? freshMemory : [];
    return this.start(host, [...prefix, 'env', ...env, process.execPath, this.getProgram(host), ...args]);
  }

  /** Returns the main script of the `das` that a host has installed. */
  getProgram(host: string): string {
    return this.installations.get(host)?.program ?? dasProgram;
  }

  /** Runs a command to its end, and returns its output. @throws Error with the output if it fails. */
  async run(host: string, command: readonly string[]): Promise<string> {
    const { ended, out } = this.start(host, command);
    if ((await ended) !== 0) throw new Error(`${command.join(' ')} failed: ${out()}`);
    return out();
  }

  /** Runs `das` on the host {@link root}, like {@link run}. */
  das(...args: string[]): Promise<string> {
    return this.dasOn(root, ...args);
  }

  dasOn(host: string, ...args: string[]): Promise<string> {
    return this.run(host, [process.execPath, this.getProgram(host), ...args]);
  }

  async up(...options: string[]): Promise<void> {
    const up = await this.#supervise(root, ['up', '--bind', this.network.address(root), ...options]);
    const [, invitation = '', url = ''] = await up.printed(/echo (\S+) \| .*das join (\S+) -/);
    this.#joinWords = ['join', url, invitation];
    const home = this.getHome(root);
    this.#token = (await readFile(getTokenFile(home), 'utf8')).trim();
    const command = [process.execPath, join(__dirname, 'on-host.mjs'), 'user'];
    const user = onHost(this.network, root, command, { ...process.env, NODE_EXTRA_CA_CERTS: join(home, 'ca.crt') });
    this.#user = new User(user);
    await firstWord(user, 'the user');
    this.rest = this.connect(url);
  }

  /** Returns a client of the node at this address, with the token of {@link rest}. */
  connect(url: string): Rest {
    return this.#user!.rest(url, this.#token);
  }

  async join(host: string, ...options: string[]): Promise<void> {
    await this.#supervise(host, [...this.#joinWords, '--name', host, ...options]);
  }

  /** Like {@link join}, for a node that also accepts jobs and can lead. */
  async joinAsControl(host: string): Promise<void> {
    const invited = await this.das('node', 'invite', '--role', 'control');
    const [, invitation = '', url = ''] = /echo (\S+) \| das join (\S+)/.exec(invited) ?? [];
    await this.#supervise(host, ['join', url, invitation, '--name', host, '--bind', this.network.address(host)]);
  }

  /** Ends the supervisor of a host with its relay and its node. */
  kill(host: string): void {
    const pid = this.#supervisors.get(host)?.child.pid;
    this.#supervisors.delete(host);
    if (pid === undefined) throw new Error(`${host} has no supervisor`);
    for (const victim of listDescendants(pid)) attempt(() => process.kill(victim, 'SIGKILL'));
  }

  /** Kills all processes of a host. They are stopped first, so that none reacts to the end of another one. */
  async halt(host: string): Promise<void> {
    this.#supervisors.delete(host);
    this.signal(host, 'SIGSTOP');
    await until(`${host} has no process`, async () => this.signal(host, 'SIGKILL') === 0);
  }

  /** Like {@link halt}, and discards the writes that the host has not flushed to its disk. */
  async cutPower(host: string, remains: Remains): Promise<void> {
    const disk = this.#disks.get(host);
    if (disk === undefined) throw new Error(`${host} has no disk of its own`);
    this.signal(host, 'SIGSTOP');
    await disk.cutPower(remains, () => this.halt(host));
  }

  /** Sends a signal to the processes in the network namespace of a host, and to the descendants of its commands. Returns their number. */
  signal(host: string, signal: NodeJS.Signals): number {
    const inside = this.network.getNamespace(host).listProcesses();
    const commands = this.#listRunning().filter((child) => this.#started.get(child) === host);
    const all = new Set([...inside, ...commands.flatMap(({ pid }) => (pid ? listDescendants(pid) : []))]);
    for (const pid of all) attempt(() => process.kill(pid, signal));
    return all.size;
  }

  #listRunning(): ChildProcess[] {
    return [...this.#started.keys()].filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
  }

  /** Waits until the node {@link root} reports a member for which `holds` is true. */
  waitForMember(host: string, what: string, holds: (member: Member) => boolean): Promise<Member> {
    return until(`${host} ${what}`, async () => {
      const { members } = await this.rest.call(api.listMembers, {});
      return members.find((member) => member.node === host && holds(member));
    });
  }

  /** Returns the times at which a node has logged `text` (ms since 1970). */
  async listLogTimes(host: string, text: string): Promise<number[]> {
    const home = this.getHome(host);
    const log = await readFile(join(host === root ? home : getJoinHome(home), 'log', `${host}.log`), 'utf8');
    const lines = log.split('\n').filter((line) => line.includes(text));
    return lines.map((line) => new Date((JSON.parse(line) as { time: string | number }).time).getTime());
  }

  async remove(): Promise<void> {
    // An orderly stop would wait for the relays that have already stopped.
    for (const [host, { child }] of this.#supervisors) if (host !== root && child.exitCode === null) this.kill(host);
    for (const host of this.#disks.keys()) this.signal(host, 'SIGCONT');
    await Promise.all(this.#listRunning().map((child) => (child.kill('SIGTERM'), once(child, 'exit'))));
    await this.#user?.close();
    for (const [host, disk] of this.#disks) await this.halt(host).finally(() => disk.close());
    await this.network.close();
    await rm(this.folder, { recursive: true, force: true });
  }

  async #supervise(host: string, args: readonly string[]): Promise<Command> {
    const command = this.boot(host, args);
    this.#supervisors.set(host, command);
    await command.printed(/ready; press/);
    return command;
  }
}

/** Returns undefined if the process has exited in the meantime. */
function attempt<T>(act: () => T): T | undefined {
  try {
    return act();
  } catch {
    return undefined;
  }
}
