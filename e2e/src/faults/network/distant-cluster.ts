import { type ChildProcess } from 'node:child_process';
import { closeSync } from 'node:fs';
import { mkdir, mkdtemp, chmod, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openLog } from '@das/embedded-servers';
import { needs } from '@das/testing/run';
import { allowGates } from '../../support/gate.js';
import { needsCluster, repository, until } from '../../support/harness.js';
import type { Rest } from '../../support/rest.js';
import { Network } from './network.js';
import { User, firstWord, stopProgram, onHost } from './programs.js';

const programs = join(__dirname, 'on-host.mjs');
const nodeProgram = join(repository, 'apps/node/dist/main.js');
const token = 'distant-'.padEnd(32, 'x');

// The hosts that are not nodes. One runs Postgres, one runs NATS, and `user` sends the requests of the test.
export const database = 'database';
export const bus = 'bus';
const user = 'user';
export const servers = [database, bus];

interface Notice {
  readonly kind: string;
  readonly rest?: string;
  readonly message?: string;
}

interface Facts {
  readonly url: string;
  readonly token?: string;
}

/**
 * A cluster in which each node and each server has its own host. Packets from one host to another can be lost, delayed or blocked,
 * separately for each direction.
 */
export class DistantCluster {
  readonly #children: ChildProcess[] = [];
  readonly #rests = new Map<string, string>();
  #user!: User;

  private constructor(
    readonly home: string,
    readonly nodes: readonly string[],
    readonly network: Network,
  ) {}

  static async start(count: number): Promise<DistantCluster> {
    const nodes = Array.from({ length: count }, (_, index) => `node-${index + 1}`);
    const home = await mkdtemp(join(tmpdir(), 'das-distant-'));
    await chmod(home, 0o711);
    const network = await Network.of([database, bus, user, ...nodes]);
    const cluster = new DistantCluster(home, nodes, network);
    try {
      await cluster.#start();
      return cluster;
    } catch (thrown) {
      await cluster.stop();
      throw thrown;
    }
  }

  /**
   * Returns a client that sends requests to a node. The requests come from the host `user`, whose connections have no faults unless a test
   * causes some.
   */
  rest(node: string): Rest {
    return this.#user.rest(this.#rests.get(node) ?? '', token);
  }

  /** Waits until all `nodes` report the same leader, which must be one of them. */
  waitForLeader(nodes: readonly string[]): Promise<{ leader: string; term: number }> {
    return until(`${nodes.join(', ')} agree on a leader`, async () => {
      const views = await Promise.all(nodes.map((node) => this.rest(node).leader()));
      const [{ leader, term } = { term: 0 }] = views;
      const same = views.every((view) => view.leader === leader && view.term === term);
      return same && leader !== undefined && nodes.includes(leader) ? { leader, term } : undefined;
    });
  }

  /** Waits until the cluster is complete: every node accepts jobs, and all nodes report each other and the same leader. */
  whole(): Promise<true> {
    return until('the cluster is complete', async () => {
      for (const node of this.nodes) {
        const rest = this.rest(node);
        const seen = await rest.nodes();
        if (!(await rest.raw('/health/ready')).ok) return undefined;
        if (seen.filter(({ state, slots }) => state === 'alive' && slots > 0).length < this.nodes.length)
          return undefined;
      }
      await this.waitForLeader(this.nodes);
      return true;
    });
  }

  /** Stops the cluster. Can be called more than once. */
  async stop(): Promise<void> {
    await this.network.heal();
    await Promise.all(this.#children.splice(0).map(stopProgram));
    await this.#user?.close();
    await this.network.close();
    await rm(this.home, { recursive: true, force: true });
  }

  async #start(): Promise<void> {
    await writeFile(join(this.home, 'token'), `${token}\n`, { mode: 0o600 });
    const [postgres, nats] = await Promise.all([this.#server(database, 'postgres'), this.#server(bus, 'nats')]);
    const userProgram = onHost(this.network, user, [process.execPath, programs, 'user'], process.env);
    this.#user = new User(userProgram);
    await firstWord(userProgram, 'the user');
    await Promise.all(this.nodes.map((node) => this.#node(node, postgres, nats)));
    await this.whole();
  }

  async #server(host: string, role: string): Promise<Facts> {
    const dir = join(this.home, role);
    await mkdir(dir, { mode: 0o711 });
    const command = [process.execPath, programs, role, dir, this.network.address(host)];
    const child = onHost(this.network, host, command, process.env);
    this.#children.push(child);
    return firstWord<Facts>(child, role);
  }

  async #node(node: string, postgres: Facts, nats: Facts): Promise<void> {
    const home = join(this.home, node);
    await mkdir(home, { mode: 0o711 });
    const log = openLog(join(this.home, `${node}.log`));
    const env = {
      ...process.env,
      ...allowGates,
      DAS_NODE: node,
      DAS_HOME: home,
      DAS_BIND: this.network.address(node),
      DAS_TOKEN_FILE: join(this.home, 'token'),
      DAS_NATS_URL: nats.url,
      DAS_NATS_TOKEN: nats.token,
      DAS_DATABASE_URL: postgres.url,
      DAS_SLOTS: '2',
    };
    const child = onHost(this.network, node, [process.execPath, nodeProgram], env, log);
    closeSync(log);
    this.#children.push(child);
    const { rest, message } = await firstWord<Notice>(child, node, ({ kind }) => ['started', 'failed'].includes(kind));
    if (rest === undefined) throw new Error(`${node} did not start: ${message ?? ''}`);
    this.#rests.set(node, rest);
  }
}

/**
 * Starts a cluster for the tests of a file or `describe`. After each test, all faults are removed, and the cluster must recover by itself.
 * Call the returned function only in tests and hooks.
 */
export function distantClusterForTests(count: number): () => DistantCluster {
  needs('root', 'tun', 'iproute');
  needsCluster();
  let cluster: DistantCluster;
  beforeAll(async () => {
    cluster = await DistantCluster.start(count);
  });
  afterEach(async () => {
    await cluster.network.heal();
    await cluster.whole();
  });
  afterAll(() => cluster?.stop());
  return () => cluster;
}
