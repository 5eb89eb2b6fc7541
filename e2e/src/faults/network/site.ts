import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Member, api } from '@das/contracts';
import { getJoinHome, getTokenFile } from '@das/supervisor';
import { dasProgram, until } from '../../harness.js';
import { listDescendants } from '../../processes.js';
import type { Rest } from '../../rest.js';
import { type Command, watchCommand } from '../../two-machines.js';
import { Network } from './network.js';
import { User, firstWord, onHost } from './programs.js';

/** The host that runs `das up`. Each host runs the node with its name. */
export const root = 'node-1';

/** Hosts on which a test types `das up`, `das join` and other commands. No host forwards packets. */
export class Site {
  /** A client of the node {@link root}. It exists after {@link up}. */
  rest!: Rest;
  readonly #started: ChildProcess[] = [];
  readonly #supervisors = new Map<string, Command>();
  #joinWords: string[] = [];
  #user: User | undefined;

  private constructor(
    readonly network: Network,
    private readonly folder: string,
    private readonly env: NodeJS.ProcessEnv,
  ) {}

  /** Creates the hosts. All their commands get the variables `env`. */
  static async of(hosts: readonly string[], env: NodeJS.ProcessEnv): Promise<Site> {
    const folder = await mkdtemp(join(tmpdir(), 'das-site-'));
    await chmod(folder, 0o711);
    const site = new Site(await Network.of(hosts), folder, env);
    for (const host of hosts) await site.run(host, ['sh', '-c', 'echo 0 > /proc/sys/net/ipv4/ip_forward']);
    return site;
  }

  getHome(host: string): string {
    return join(this.folder, host);
  }

  start(host: string, command: readonly string[]): Command {
    const [file = '', ...args] = this.network.on(host, command);
    const home = join(this.folder, host);
    const env = {
      ...process.env,
      PATH: `${process.env['PATH']}:/usr/sbin`,
      DAS_HOME: home,
      DAS_SLOTS: '1',
      ...this.env,
    };
    const child = spawn(file, args, { cwd: this.folder, env, stdio: ['ignore', 'pipe', 'pipe'] });
    this.#started.push(child);
    return watchCommand(child, home);
  }

  /** Runs a command to its end, and returns its output. @throws Error with the output if it fails. */
  async run(host: string, command: readonly string[]): Promise<string> {
    const { ended, out } = this.start(host, command);
    if ((await ended) !== 0) throw new Error(`${command.join(' ')} failed: ${out()}`);
    return out();
  }

  /** Runs `das` on the host {@link root}, like {@link run}. */
  das(...args: string[]): Promise<string> {
    return this.run(root, [process.execPath, dasProgram, ...args]);
  }

  async up(...options: string[]): Promise<void> {
    const up = await this.#supervise(root, ['up', '--bind', this.network.address(root), ...options]);
    const [, invitation = '', url = ''] = await up.printed(/echo (\S+) \| .*das join (\S+) -/);
    this.#joinWords = ['join', url, invitation];
    const home = join(this.folder, root);
    const token = (await readFile(getTokenFile(home), 'utf8')).trim();
    const command = [process.execPath, join(__dirname, 'on-host.mjs'), 'user'];
    const user = onHost(this.network, root, command, { ...process.env, NODE_EXTRA_CA_CERTS: join(home, 'ca.crt') });
    this.#user = new User(user);
    await firstWord(user, 'the user');
    this.rest = this.#user.rest(url, token);
  }

  async join(host: string, ...options: string[]): Promise<void> {
    await this.#supervise(host, [...this.#joinWords, '--name', host, ...options]);
  }

  /** Ends the supervisor of a host with its relay and its node, as a power failure would. */
  kill(host: string): void {
    const pid = this.#supervisors.get(host)?.child.pid;
    this.#supervisors.delete(host);
    if (pid === undefined) throw new Error(`${host} has no supervisor`);
    for (const victim of listDescendants(pid)) {
      try {
        process.kill(victim, 'SIGKILL');
      } catch {
        // The process has exited together with its parent.
      }
    }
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
    const home = join(this.folder, host);
    const log = await readFile(join(host === root ? home : getJoinHome(home), 'log', `${host}.log`), 'utf8');
    const lines = log.split('\n').filter((line) => line.includes(text));
    return lines.map((line) => new Date((JSON.parse(line) as { time: string | number }).time).getTime());
  }

  async remove(): Promise<void> {
    // An orderly stop would wait for the relays that have already stopped.
    for (const [host, { child }] of this.#supervisors) if (host !== root && child.exitCode === null) this.kill(host);
    const running = this.#started.filter(({ exitCode, signalCode }) => exitCode === null && signalCode === null);
    await Promise.all(running.map((child) => (child.kill('SIGTERM'), once(child, 'exit'))));
    await this.#user?.close();
    await this.network.close();
    await rm(this.folder, { recursive: true, force: true });
  }

  async #supervise(host: string, args: readonly string[]): Promise<Command> {
    const command = this.start(host, [process.execPath, dasProgram, ...args]);
    this.#supervisors.set(host, command);
    await command.printed(/ready; press/);
    return command;
  }
}
