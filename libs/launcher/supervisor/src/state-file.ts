import {
  type ByServer,
  type ClusterState,
  type ServerName,
  claimHome,
  identify,
  identifySelf,
  removeState,
  restoreState,
  serverNames,
  writeState,
} from '@das/cluster-home';
import { type Cancel, type Clock, redactUrls } from '@das/kernel';
import type { WatchedServer } from '@das/embedded-servers';
import { type ClusterOptions, findLocalUrl, isLoopbackCluster } from './cluster-options.js';
import type { NodeProcess } from './node-process.js';
import { listOmittedServices } from './omitted-services.js';

/**
 * Interval between checks that the state file still exists (ms). If the file was deleted, the command line cannot find the cluster until
 * the next check restores the file.
 */
const stateCheckMs = 2_000;

/** Keeps the state file of a running cluster up to date. Writes happen one after the other, so that the newest state remains. */
export class StateFile {
  /** False if the last write failed, for example because the disk is full. The caller must then save the state again later. */
  isSaved = true;
  #writing: Promise<void> = Promise.resolve();
  #cancelCheck: Cancel = () => undefined;
  #releaseHome: Cancel = () => undefined;

  constructor(
    private readonly home: string,
    private readonly clock: Clock,
    private readonly collect: () => Promise<ClusterState>,
  ) {}

  /** Creates the file, and from then on restores it if it is deleted. @throws the errors of {@link claimHome}. */
  async claim(): Promise<void> {
    this.#releaseHome = await claimHome(this.home, await this.collect(), this.clock);
    this.#cancelCheck = this.clock.callEvery(stateCheckMs, () => {
      this.#writing = this.#writing.then(() => restoreState(this.home, this.collect)).catch(() => undefined);
    });
  }

  /** Writes the current state. Never rejects: see {@link isSaved}. */
  save(): Promise<void> {
    this.#writing = this.#writing.then(async () => {
      try {
        await writeState(this.home, await this.collect());
        this.isSaved = true;
      } catch {
        this.isSaved = false;
      }
    });
    return this.#writing;
  }

  /** Ends the checks for a deleted file. */
  stopRestoring(): void {
    this.#cancelCheck();
  }

  /** Removes the file after the last write, and releases the home. */
  async release(): Promise<void> {
    await this.#writing;
    await removeState(this.home).finally(this.#releaseHome);
  }
}

interface ClusterParts extends Pick<ClusterState, 'state' | 'startNote' | 'tokenFile'> {
  readonly nodes: readonly NodeProcess[];
  /** The URL at which NATS accepts the token. */
  readonly frontUrl: string | undefined;
  readonly servers: ByServer<WatchedServer>;
}

/** Returns the content of the state file. */
export async function describeCluster(
  { nodes, servers, frontUrl, ...cluster }: ClusterParts,
  options: ClusterOptions,
): Promise<ClusterState> {
  const { natsUrl = frontUrl, databaseUrl } = options;
  const urls: ByServer<string> = { nats: natsUrl, postgres: databaseUrl === 'none' ? undefined : databaseUrl };
  const described: Pick<ClusterState, ServerName> = {};
  for (const name of serverNames) described[name] = await describeServer(urls[name], servers[name]);
  return {
    version: 1,
    ...cluster,
    isLoopback: isLoopbackCluster(options),
    omittedServices: listOmittedServices(options),
    supervisor: await identifySelf(),
    ...described,
    nodes: await Promise.all(nodes.map((node) => describeNode(node, options))),
  };
}

async function describeNode(node: NodeProcess, options: ClusterOptions) {
  const { name, rest, state, fault, report, pid } = node;
  const names = Object.keys(node.services).sort();
  const [process, ...own] = await Promise.all(
    [pid, ...names.map((one) => node.services[one]!)].map((id) => identify(id)),
  );
  const services = names.map((one, i) => ({ name: one, process: own[i] }));
  return { name, rest, localRest: findLocalUrl(options, rest), state, fault, report, process, services };
}

async function describeServer(givenUrl: string | undefined, own: WatchedServer | undefined) {
  const url = givenUrl ?? own?.url;
  if (url === undefined) return undefined;
  return { url: redactUrls(url), process: own && (await identify(own.pid ?? 0)), logFile: own?.logFile };
}
