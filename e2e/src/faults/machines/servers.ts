import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Survival, api } from '@das/contracts';
import { getTokenFile } from '@das/cluster-home';
import { needs } from '@das/testing/run';
import { allowGates } from '../../support/gate.js';
import { dasProgram, needsCluster, until } from '../../support/harness.js';
import { readLines } from '../../support/processes.js';
import type { Rest } from '../../support/rest.js';
import type { Command } from '../../support/two-machines.js';
import { User, firstWord, onHost } from '../network/programs.js';
import { Site } from '../network/site.js';

/** Timeout of a test, including the start of its cluster (ms). */
export const testMs = 900_000;

/** The server machines. Each runs the node with its name. */
export const machines = ['node-1', 'node-2', 'node-3'];
/** The host of the users. It runs no node. */
export const client = 'client';
export const listOthers = (machine: string): string[] => machines.filter((other) => other !== machine);

/** Timeout for a cluster to become complete (ms). */
const completeMs = 240_000;
const routineLine = /no action|Lock owner|checkpoint|"audit"|"service":"membership"|^\s/;

/** Three server machines with their own network namespaces and disks, started with the commands that a user types. */
export class Servers {
  readonly #supervisors = new Map<string, Command>();
  readonly #urls = new Map<string, string>();
  #user!: User;
  #token = '';

  private constructor(readonly site: Site) {}

  /** Resolves when the cluster survives the loss of a machine. After an error, nothing is left. */
  static async start(): Promise<Servers> {
    const servers = new Servers(await Site.of([...machines, client], { ...allowGates, DAS_SLOTS: '2' }, machines));
    await servers.#form().catch(async (error: unknown) => {
      await servers.abandon(error);
    });
    return servers;
  }

  async #form(): Promise<void> {
    const [first = '', ...others] = machines;
    const up = this.boot(first, ['up', '--bind', this.site.network.address(first), '--replicas', '3']);
    const [, forSecond = '', url = '', forThird = ''] = await up.printed(
      /echo (\S+) \| das join (\S+) - --server[^]*echo (\S+) \| das join \S+ - --server/,
    );
    const invitations = [forSecond, forThird];
    this.#token = readFileSync(getTokenFile(this.site.getHome(first)), 'utf8').trim();
    const forwarder = [process.execPath, join(__dirname, '../network/on-host.mjs'), 'user'];
    const user = onHost(this.site.network, client, forwarder, { ...process.env, NODE_EXTRA_CA_CERTS: this.#caFile });
    this.#user = new User(user);
    await firstWord(user, 'the user');
    this.#urls.set(first, url);
    for (const [index, machine] of others.entries()) await this.join(machine, url, invitations[index]!);
    await this.waitUntilComplete();
  }

  get #caFile(): string {
    return join(this.site.getHome(machines[0]!), 'ca.crt');
  }

  async join(machine: string, url: string, invitation: string): Promise<void> {
    await this.boot(machine, ['join', url, invitation, '--server', '--name', machine]).printed(/ready; press/);
  }

  /** Starts the supervisor of a machine, and does not wait for it. */
  boot(machine: string, args: readonly string[] = ['up']): Command {
    const supervisor = this.site.boot(machine, args);
    this.#supervisors.set(machine, supervisor);
    return supervisor;
  }

  /** Returns a client of the node of a machine. Its requests come from the host of the users. */
  rest(machine: string): Rest {
    return this.#user.rest(this.#urls.get(machine) ?? '', this.#token);
  }

  /** Repeats a read until it succeeds. On a busy machine, a single request can exceed its timeout. */
  ask<T>(machine: string, read: (rest: Rest) => Promise<T>): Promise<T> {
    return until(`${machine} replies`, () => read(this.rest(machine)));
  }

  /** Starts `das` on the host of the users. It connects to `contact` first. */
  das(contact: string, ...args: string[]): Command {
    const urls = [contact, ...listOthers(contact)].map((machine) => this.#urls.get(machine));
    const env = [`DAS_URL=${urls.join(',')}`, `DAS_TOKEN=${this.#token}`, `DAS_CA_FILE=${this.#caFile}`];
    return this.site.start(client, ['env', ...env, process.execPath, dasProgram, ...args]);
  }

  /** Waits until a node reports a state for which `holds` is true. */
  waitForSurvival(machine: string, what: string, holds: (survival: Survival) => boolean): Promise<Survival> {
    const look = async () => {
      const survival = await this.rest(machine)
        .call(api.getSurvival, {})
        .catch(() => undefined);
      return survival && holds(survival) ? survival : pause(500).then(() => undefined);
    };
    return until(`${machine} reports that ${what}`, look, completeMs);
  }

  /** Waits until each node reports that the cluster survives the loss of a machine. Resolves with the machine of the primary. */
  async waitUntilComplete(): Promise<string> {
    let primary = '';
    for (const machine of machines) {
      primary =
        (await this.waitForSurvival(machine, 'the cluster is complete', ({ survives }) => survives)).primary ?? '';
      for (const { name, restUrl } of await this.ask(machine, (rest) => rest.nodes()))
        if (restUrl) this.#urls.set(name, restUrl);
    }
    return primary;
  }

  /** Drops all packets of a machine. */
  isolate(machine: string): Promise<void> {
    return this.site.network.between([machine], this.site.network.hosts, 'cut');
  }

  /** The packets are dropped first, because closed sockets would tell the other machines at once. */
  async cutPower(machine: string): Promise<void> {
    await this.isolate(machine);
    await this.site.cutPower(machine, 'names');
  }

  async restorePower(machine: string): Promise<void> {
    await this.site.network.heal();
    this.boot(machine);
  }

  /** Returns the output of the supervisors and the ends of their logs. */
  #describe(): string {
    const describeLog = (machine: string, name: string): string[] => [
      `--- ${machine}: ${name}.log`,
      ...readLines(join(this.site.getHome(machine), 'log', `${name}.log`))
        .filter((line) => !routineLine.test(line))
        .slice(-25)
        .map((line) => line.slice(0, 300)),
    ];
    return [...this.#supervisors]
      .flatMap(([machine, { out }]) => [
        `--- ${machine}`,
        out(),
        ...describeLog(machine, 'patroni'),
        ...describeLog(machine, machine),
      ])
      .join('\n');
  }

  /** Prints the logs that explain an error, removes the cluster, and throws the error. */
  async abandon(error: unknown): Promise<never> {
    process.stdout.write(`${String(error)}\n${this.#describe()}\n`);
    await this.remove();
    throw error;
  }

  /** The nodes stop in order, so that they remove their control groups. The servers need not. */
  async remove(): Promise<void> {
    await this.site.network.heal();
    const supervisors = [...this.#supervisors.values()];
    for (const machine of machines) this.site.signal(machine, 'SIGCONT');
    for (const { child } of supervisors) child.kill('SIGTERM');
    const giveUp = new AbortController();
    await Promise.race([
      Promise.all(supervisors.map(({ ended }) => ended)),
      pause(20_000, null, { signal: giveUp.signal }),
    ]);
    giveUp.abort();
    await this.#user?.close();
    for (const host of this.site.network.hosts) await this.site.halt(host);
    await this.site.remove();
  }
}

/** Returns a function that runs a test on a shared cluster. After a failure, it prints the logs, and the next test gets a new cluster. */
export function serversForTests(): (test: (servers: Servers) => Promise<void>) => Promise<void> {
  needs('mount', 'loop', 'ext4', 'tun', 'iproute', 'nftables', 'patroni');
  needsCluster();
  let servers: Servers | undefined;
  afterAll(() => servers?.remove(), completeMs);
  return async (test) => {
    const used = (servers ??= await Servers.start());
    await test(used).catch(async (error: unknown) => {
      servers = undefined;
      await used.abandon(error);
    });
  };
}
