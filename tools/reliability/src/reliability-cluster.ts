import { chmod, mkdir, mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createId } from '@das/platform/basics';
import { type Cluster, startCluster } from '@das/supervisor';
import type { Processes } from './faults.js';

export type Strategy = 'bully' | 'raft' | 'lease';

export interface StageOptions {
  readonly nodes: number;
  readonly slots: number;
  readonly processes: Processes;
  readonly strategy: Strategy;
  /** Starts the cluster, for example with another broker. @default startCluster */
  readonly start?: typeof startCluster;
  /** Cancels the start of the cluster. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Returns the processes of a cluster that are still running. These are the processes with the mark `run` in their environment, and
 * processes that have lost their parent and use the folder `temp`.
 */
export type Leftovers = (of: {
  run: string;
  temp: string;
  since: number;
  graceMs?: number;
}) => Promise<ReadonlyArray<{ readonly pid: number; readonly command: string; readonly parent: number }>>;

/** A separate cluster for one run. A mark in the environment distinguishes its processes from all other processes. */
export class ReliabilityCluster {
  /** True when the cluster is being removed. From then on, no fault and no process may be started. */
  isRemoved = false;
  readonly #cleanups: (() => void)[] = [];

  private constructor(
    readonly cluster: Cluster,
    readonly env: Readonly<Record<string, string | undefined>>,
    private readonly folder: string,
    private readonly mark: string,
    private readonly since: number,
  ) {}

  /** Starts a cluster. @throws Error if the start fails. In this case, all its files are deleted. */
  static async set(options: StageOptions): Promise<ReliabilityCluster> {
    const since = Date.now();
    const folder = await mkdtemp(join(tmpdir(), 'das-reliability-'));
    // Postgres and workers run as other users and must be able to enter the folder.
    await chmod(folder, 0o711);
    const temp = join(folder, 'tmp');
    await mkdir(temp);
    await chmod(temp, 0o1777);
    // All processes of this cluster have this mark in their environment. If a test started this program, the mark begins with the mark of
    // the test, so that the test also finds these processes.
    const mark = `${process.env['DAS_TEST_RUN'] ?? 'reliability'}.${createId()}`;
    const names = Array.from({ length: options.nodes }, (_, index) => `node-${index + 1}`);
    const env = {
      ...process.env,
      TMPDIR: temp,
      DAS_TEST_RUN: mark,
      DAS_SLOTS: String(options.slots),
      DAS_INITIAL_CONFIG: `sandbox=on election=${options.strategy} election-voters=${options.strategy === 'raft' ? names.join(',') : 'none'}`,
    };
    const home = join(folder, 'home');
    const split = options.processes === 'split';
    try {
      const { start = startCluster, signal } = options;
      const cluster = await start({ home, nodes: names, split, revive: false, env, signal });
      return new ReliabilityCluster(cluster, env, folder, mark, since);
    } catch (thrown) {
      await rm(folder, { recursive: true, force: true });
      throw thrown;
    }
  }

  /**
   * Returns the workers and helper processes that are still running although their node has exited. Call this before the cluster is
   * stopped.
   */
  async listOrphans(leftovers: Leftovers): Promise<string[]> {
    const found = await leftovers({ run: this.mark, temp: this.folder, since: this.since, graceMs: 0 });
    return found.filter(({ parent }) => parent === 1).map(({ pid, command }) => `orphan ${pid}: ${command}`);
  }

  /** Stops the cluster. Resolves with a message for each remaining process or file. The logs are kept until {@link remove}. */
  async stop(leftovers: Leftovers): Promise<string[]> {
    await this.cluster.stop();
    const running = await leftovers({ run: this.mark, temp: this.folder, since: this.since });
    return [
      ...running.map(({ pid, command }) => `process left: ${pid} ${command}`),
      ...(await listFiles(join(this.folder, 'tmp'))).map((name) => `file left: ${name} in the temporary folder`),
      ...(await this.#listRemainingFiles()).map((name) => `file left: ${name}`),
    ];
  }

  /** Registers a function that is called when the cluster is removed. */
  addCleanup(ending: () => void): void {
    this.#cleanups.push(ending);
  }

  /** Stops all processes and removes the folder, regardless of earlier errors. */
  async remove(): Promise<void> {
    this.isRemoved = true;
    for (const ending of this.#cleanups.splice(0)) ending();
    await this.cluster.stop();
    // Retry, because an interrupted fault can still write files while the folder is being deleted.
    await rm(this.folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 });
  }

  /**
   * Returns the files that should be deleted by now: worker folders (`w-…`) and spooled output. Other files in the scratch folder do not
   * count, because the node needs them for its next start.
   */
  async #listRemainingFiles(): Promise<string[]> {
    const [scratch, spooled] = await Promise.all([this.#listPerNode('scratch'), this.#listPerNode('spool')]);
    return [...scratch.filter((name) => /[/\\]w-/.test(name)), ...spooled];
  }

  async #listPerNode(kind: string): Promise<string[]> {
    const nodes = await listFiles(join(this.cluster.home, kind));
    const all = nodes.map(async (node) => {
      const names = await listFiles(join(this.cluster.home, kind, node));
      return names.map((name) => join(kind, node, name));
    });
    return (await Promise.all(all)).flat();
  }
}

const listFiles = (folder: string): Promise<string[]> => readdir(folder).catch(() => []);
