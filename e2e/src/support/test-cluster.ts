import { mkdtempSync } from 'node:fs';
import { chmod, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { JobView } from '@das/contracts';
import { readHomeCa } from '@das/cluster-home';
import type { Cluster } from '@das/supervisor';
import { copyEmptyPostgres, startClusterOnTestBus } from '@das/testing';
import { afterLastFile } from '@das/testing/run';
import { explainByLogs } from './explain.js';
import { Rest, createFetch } from './rest.js';
import { waitForEnd } from './until.js';

export interface TestClusterOptions {
  readonly nodes?: number;
  readonly slots?: number;
  readonly split?: boolean;
  /** Tests of faults need the real timeouts, with which the cluster notices a lost node in seconds. @default 'patient' */
  readonly detectors?: 'patient' | 'real';
  /** Makes the clients submit sandbox jobs, for tests whose subject is the sandbox. */
  readonly sandbox?: boolean;
  /** Creates {@link TestCluster.scriptFolder}. */
  readonly hasScriptFolder?: boolean;
  readonly env?: Readonly<Record<string, string>>;
  /** Additional environment variables for one node. */
  readonly nodeEnv?: (node: string) => Readonly<Record<string, string>>;
  /** URLs of servers that the test started. If omitted, the cluster starts its own servers. */
  readonly databaseUrl?: string;
  readonly natsUrl?: string;
  /** @default a random token */
  readonly token?: string;
}

/** With `DAS_E2E_PROCESSES=split`, the clusters of all tests have one process for each service. */
const splitByDefault = process.env['DAS_E2E_PROCESSES'] === 'split';

/** The home of the user, in which clients leave their workspace manifests for the nodes. */
export const userHome = { HOME: mkdtempSync(join(process.env['DAS_TEST_CACHE'] ?? tmpdir(), 'home-')) };
// The file service of a detached job waits for its cluster through any outage, and stops only when its manifest is deleted.
afterLastFile(() => rm(userHome.HOME, { recursive: true, force: true, maxRetries: 5 }));

/** A node counts as lost only after a minute of silence. Otherwise a busy machine would cause faults that the test does not expect. */
export const patientDetectors = {
  DAS_ELECTION_TIMEOUT_MS: '60000',
  DAS_INITIAL_CONFIG: 'election-preempt=off',
  DAS_HEARTBEAT_TIMEOUT_MS: '60000',
  // A suspicion lasts for 20 probes of 3 s.
  DAS_GOSSIP_TIMINGS: '{"probeIntervalMs":3000,"probePeriodMs":3000,"probeTimeoutMs":1000,"suspicionMult":20}',
};

/** Returns the variables of a new cluster whose clients submit sandbox jobs. */
export function addSandboxPolicy<Env extends NodeJS.ProcessEnv>(env: Env): Env {
  return { ...env, DAS_INITIAL_CONFIG: `sandbox=on ${env['DAS_INITIAL_CONFIG'] ?? ''}` };
}

/**
 * Starts a cluster with its own NATS (with `DAS_TEST_BUS=mqtt`: mosquitto), Postgres and folder.
 * `stop` also stops the servers and deletes the folder. Nodes that a test kills are not restarted automatically.
 */
export async function testCluster(options: TestClusterOptions = {}): Promise<TestCluster> {
  const home = await mkdtemp(join(tmpdir(), 'das-e2e-'));
  const running = Object.assign(new TestCluster(), { home });
  try {
    if (options.hasScriptFolder) Object.assign(running, { scriptFolder: await createScriptFolder() });
    if (options.databaseUrl === undefined) await copyEmptyPostgres(join(home, 'postgres'));
    const env = createEnvironment(options, running);
    const cluster = await startClusterOnTestBus({
      home,
      nodes: Array.from({ length: options.nodes ?? 3 }, (_, index) => `node-${index + 1}`),
      split: options.split ?? splitByDefault,
      revive: false,
      databaseUrl: options.databaseUrl,
      natsUrl: options.natsUrl,
      ...(options.token && { token: options.token }),
      ...(options.nodeEnv && { nodeEnv: options.nodeEnv }),
      env: options.sandbox ? addSandboxPolicy(env) : env,
    });
    Object.assign(running, { cluster, userFolder: env['HOME'], keepLogs: explainByLogs(cluster) });
    const ca = await readHomeCa(home);
    return Object.assign(running, { ca }, ca && cluster.urls[0]?.startsWith('https:') && { fetch: createFetch(ca) });
  } catch (error) {
    await running.stop();
    throw error;
  }
}

const createEnvironment = (options: TestClusterOptions, { scriptFolder }: TestCluster): NodeJS.ProcessEnv => ({
  ...process.env,
  // The real home has the settings of pip, and a sandbox job leaves nothing in it.
  ...(!options.sandbox && userHome),
  ...(options.detectors !== 'real' && patientDetectors),
  ...(scriptFolder && { DAS_SCRIPT_WRITE_PATHS: scriptFolder }),
  // A cluster with an external broker permits no folders by default, but jobs must read their gates.
  ...(process.env['DAS_TEST_BUS'] === 'mqtt' && { DAS_ALLOW_READ: tmpdir() }),
  DAS_SLOTS: String(options.slots ?? 2),
  // Most tests use at most one of the two sandboxes.
  DAS_SANDBOX_START: 'lazy',
  ...options.env,
});

async function createScriptFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'das-scripts-'));
  // Scripts run as other users.
  await chmod(folder, 0o777);
  return folder;
}

/** A cluster that a test has started. */
export class TestCluster implements AsyncDisposable {
  readonly cluster!: Cluster;
  readonly home: string = '';
  /** The `HOME` of the nodes. A client needs the same one, so that they run its jobs locally. */
  readonly userFolder: string | undefined;
  /** A folder in which the test and all scripts may read and write. It exists only with the option `hasScriptFolder`. */
  readonly scriptFolder: string = '';
  /** The certificate of the CA (PEM), if the cluster has an authority. */
  readonly ca: string | undefined;
  /** Trusts {@link ca}, and sends no token. */
  readonly fetch: ReturnType<typeof createFetch> = (url, init) => fetch(url, init);
  private readonly keepLogs: (() => void) | undefined;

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
    this.keepLogs?.();
    await this.cluster?.stop();
    for (const folder of [this.home, this.scriptFolder]) await rm(folder, { recursive: true, force: true });
  }
  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }
}
