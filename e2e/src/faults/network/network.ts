import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Namespace } from '../../support/namespace.js';

const switchProgram = join(__dirname, 'switch.py');

/** Seed of the random numbers that determine which packets are lost. */
const seed = 20_261_122;

/** A fault for all packets from one host to another. With `cut`, no packet arrives. */
export type Fault = 'cut' | { readonly delayMs?: number; readonly lossPercent?: number };

/**
 * A separate network with several hosts. For each pair of hosts and each direction, packets can be lost, delayed or blocked.
 * Another program (switch.py) forwards the packets, and exits together with this process.
 */
export class Network {
  readonly #waiting: Array<(line: string) => void> = [];
  readonly #moved = new Map<string, string>();
  #moves = 0;

  private constructor(
    readonly hosts: readonly string[],
    private readonly spaces: readonly Namespace[],
    private readonly child: ChildProcess,
  ) {}

  /**
   * Creates a network.
   * @throws Error with the output of the forwarding program. After an error, no process and no network device is left.
   */
  static async of(hosts: readonly string[]): Promise<Network> {
    const spaces = await Promise.all(hosts.map((host) => new Namespace(host).open()));
    const places = spaces.flatMap(({ name, path }, index) => [name, addressAt(index), path]);
    const child = spawn('python3', ['-B', switchProgram, String(seed), ...places], { stdio: 'pipe' });
    const network = new Network(hosts, spaces, child);
    child.once('close', () => spaces.forEach((space) => space.close()));
    let errorOutput = '';
    child.stderr.on('data', (text) => (errorOutput = (errorOutput + String(text)).slice(-2_000)));
    const lines = createInterface({ input: child.stdout });
    await new Promise<void>((resolve, reject) => {
      child.once('close', () => reject(new Error(`the network could not be created: ${errorOutput.trim()}`)));
      lines.on('line', (line) => (line === 'ready' ? resolve() : network.#waiting.shift()?.(line)));
    });
    return network;
  }

  address(host: string): string {
    return this.#moved.get(host) ?? addressAt(this.hosts.indexOf(host));
  }

  /** Gives a host an address that no host has had, as DHCP does. Its faults end. Returns the address. */
  async changeAddress(host: string): Promise<string> {
    const address = addressAt(this.hosts.length + this.#moves++);
    await this.#sendCommand(`move ${host} ${address}`);
    this.#moved.set(host, address);
    return address;
  }

  getNamespace(host: string): Namespace {
    return this.spaces[this.hosts.indexOf(host)]!;
  }

  /** Returns the command line that runs a program on a host. */
  on(host: string, command: readonly string[]): string[] {
    return this.getNamespace(host).enter(command);
  }

  /** Sets a fault for all packets from a host in `from` to a host in `to`. The opposite direction does not change. */
  async oneWay(from: readonly string[], to: readonly string[], fault: Fault): Promise<void> {
    for (const source of from) {
      for (const target of to.filter((host) => host !== source)) {
        if (fault === 'cut') await this.#sendCommand(`cut ${source} ${target}`);
        else await this.#sendCommand(`set ${source} ${target} ${fault.delayMs ?? 0} ${fault.lossPercent ?? 0}`);
      }
    }
  }

  /** Sets a fault between two groups of hosts, in both directions. */
  async between(some: readonly string[], others: readonly string[], fault: Fault): Promise<void> {
    await this.oneWay(some, others, fault);
    await this.oneWay(others, some, fault);
  }

  async heal(): Promise<void> {
    await this.#sendCommand('heal');
  }

  /** Returns how many packets were forwarded, lost and blocked so far. */
  async counts(): Promise<{ readonly carried: number; readonly lost: number; readonly cut: number }> {
    const [, carried, , lost, , cut] = (await this.#sendCommand('count')).split(' ').map(Number);
    return { carried: carried ?? 0, lost: lost ?? 0, cut: cut ?? 0 };
  }

  async close(): Promise<void> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return;
    const closed = once(this.child, 'close');
    this.child.stdin?.end();
    await closed;
  }

  #sendCommand(line: string): Promise<string> {
    return new Promise((resolve) => {
      this.#waiting.push(resolve);
      this.child.stdin?.write(`${line}\n`);
    });
  }
}

const addressAt = (index: number): string => `10.213.0.${index + 1}`;
