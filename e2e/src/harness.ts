import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import type { JobView } from '@das/contracts';
import { type Cluster, readHomeCa } from '@das/supervisor';
import { startClusterOnTestBus, until as pollUntil } from '@das/testing';
import { Rest, createFetch } from './rest.js';

export const repository = resolve(__dirname, '../..');
const nodeProgram = process.env['DAS_NODE_PROGRAM'];
/** Main script of the `das` command. If the nodes run from a bundle, the command comes from the same bundle. */
export const dasProgram =
  nodeProgram === undefined ? join(repository, 'apps/cli/dist/main.js') : join(dirname(nodeProgram), 'das.js');

export interface TestClusterOptions {
  readonly nodes?: number;
  readonly slots?: number;
  readonly split?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  /** Additional environment variables for one node. */
  readonly nodeEnv?: (node: string) => Readonly<Record<string, string>>;
  /** URLs of servers that the test started. If omitted, the cluster starts its own servers. */
  readonly databaseUrl?: string;
  readonly natsUrl?: string;
}

/** With `DAS_E2E_PROCESSES=split`, the clusters of all tests have one process for each service. */
const splitByDefault = process.env['DAS_E2E_PROCESSES'] === 'split';

/**
 * Starts a cluster with its own NATS (with `DAS_TEST_BUS=mqtt`: mosquitto), Postgres and folder.
 * `stop` also stops the servers and deletes the folder. Nodes that a test kills
 * are not restarted automatically.
 */
export async function testCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const home = await mkdtemp(join(tmpdir(), 'das-e2e-'));
  try {
    const cluster = await startClusterOnTestBus({
      home,
      nodes: Array.from({ length: options.nodes ?? 3 }, (_, index) => `node-${index + 1}`),
      split: options.split ?? splitByDefault,
      revive: false,
      databaseUrl: options.databaseUrl,
      natsUrl: options.natsUrl,
      ...(options.nodeEnv && { nodeEnv: options.nodeEnv }),
      env: { ...process.env, DAS_SLOTS: String(options.slots ?? 2), ...options.env },
    });
    const ca = await readHomeCa(home);
    return Object.assign(new TestCluster(), { cluster, home, ca, ...(ca && { fetch: createFetch(ca) }) });
  } catch (error) {
    await rm(home, { recursive: true, force: true });
    throw error;
  }
}

/**
 * Starts a cluster like {@link testCluster} before the tests of a file or `describe`, and stops it after them. Use the returned object only
 * in tests and hooks. `options` can be a function, if they depend on earlier hooks.
 */
export function clusterForTests(options?: TestClusterOptions | (() => TestClusterOptions)): TestCluster {
  const running = new TestCluster();
  beforeAll(async () => {
    Object.assign(running, await testCluster(typeof options === 'function' ? options() : options));
  });
  afterAll(() => running.stop());
  return running;
}

/** A cluster that a test has started. */
export class TestCluster implements AsyncDisposable {
  readonly cluster!: Cluster;
  readonly home: string = '';
  /** The certificate of the CA (PEM), if the cluster is secured: `env: { DAS_TLS: 'on' }`. */
  readonly ca: string | undefined;
  /** Trusts {@link ca}, and sends no token. */
  readonly fetch: ReturnType<typeof createFetch> = (url, init) => fetch(url, init);

  /** Returns a client that sends requests to a node. The first node has the number 1. The default token is the cluster's. */
  node(number: number, token = this.cluster.token): Rest {
    const { rest } = this.cluster.getNode(`node-${number}`);
    if (rest === undefined) throw new Error(`node-${number} has no address`);
    return new Rest(rest, token, this.fetch);
  }
  /** Waits until the given node reports that the job has ended. Resolves with the job. */
  waitForEnd(id: string, number = 1): Promise<JobView> {
    return waitForEnd(this.node(number), id);
  }
  /** Submits a job to the first node, and waits until it has ended. Resolves with the job. */
  async runJob(submission: object): Promise<JobView> {
    return this.waitForEnd((await this.node(1).submit(submission)).id);
  }
  async stop(): Promise<void> {
    await this.cluster?.stop();
    await rm(this.home, { recursive: true, force: true });
  }
  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}

/** Default timeout of {@link until} (ms). */
const untilMs = 90_000;
/** Time between two calls of the function that {@link until} repeats (ms). */
const lookMs = 50;

/** Waits like `until` of libs/testing, with pauses that are long enough for requests to a cluster. */
export const until = <T>(what: string, look: () => Promise<T | false | undefined>, withinMs = untilMs): Promise<T> =>
  pollUntil(look, { what, withinMs, everyMs: lookMs });

/** Waits until a node reports that the job has ended. Resolves with the job. */
export const waitForEnd = (rest: Rest, id: string, withinMs?: number): Promise<JobView> =>
  until(
    `job ${id} has ended`,
    async () => {
      const view = await rest.view(id);
      return view.finishedAt !== undefined && view;
    },
    withinMs,
  );

/** Writes files to `folder`, and creates their folders. */
export async function writeFiles(folder: string, files: Readonly<Record<string, string | Uint8Array>>): Promise<void> {
  for (const [path, content] of Object.entries(files)) {
    await mkdir(dirname(join(folder, path)), { recursive: true });
    await writeFile(join(folder, path), content);
  }
}

export const script = (text: string, filename = 'job.py') => ({ language: 'python', filename, text });

/** Returns a script whose items each wait for `seconds`, without using the CPU. */
export const sleepy = (seconds: number): string =>
  `import time\ndef map(item):\n    time.sleep(${seconds})\n    return item * 2\n`;

export const lines = (count: number, line: (index: number) => unknown): string => {
  let text = '';
  for (let index = 0; index < count; index += 1) text += `${JSON.stringify(line(index))}\n`;
  return text;
};

/** Parses a text with one JSON value on each line. */
export const parseLines = <T = unknown>(text: string): T[] =>
  text
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line) as T);
