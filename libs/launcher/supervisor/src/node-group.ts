import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { getSettingsFile, getTokenFile, saveRefusal } from '@das/cluster-home';
import { findStablePort } from '@das/embedded-servers';
import { getErrorMessage, parseNodeId, startLimitMs } from '@das/kernel';
import { type CredentialError, type Env, type Gpu, replaceFile, waitsWithoutLimit } from '@das/platform/basics';
import { createNodeEnvironment, findLocalUrl, nodeProgram } from './cluster-options.js';
import { reportDeath } from './death-reports.js';
import type { Component } from './lifecycle.js';
import { chooseRestPorts, keepPorts } from './machines/kept-ports.js';
import type { Machine, MachineContext } from './machines/machine.js';
import { type NodeOptions, NodeProcess } from './node-process.js';
import { findLastStage, formatSettingsFile, listOmittedServices, predictRestUrl } from './omitted-services.js';

/** The nodes of one machine. `start` only creates them, so that a watch can begin before {@link run} and end before `stop`. */
export class NodeGroup implements Component {
  all: readonly NodeProcess[] = [];
  /** If set, the running items with effects may finish during the stop, until this signal. */
  interrupt: AbortSignal | undefined;
  readonly #stopped = new AbortController();

  constructor(
    private readonly context: MachineContext & { readonly getGpus: () => readonly Gpu[] },
    private readonly machine: Machine,
    private readonly getRelayEnv: () => Env | undefined,
  ) {}

  /** Resolves if the cluster has removed one of these nodes, or has replaced their machine. The home records that. */
  get refusal(): Promise<CredentialError> {
    const first = Promise.race([...this.all, this.machine].flatMap(({ refusal }) => refusal ?? []));
    return first.then((error) => saveRefusal(this.context.home, error).then(() => error));
  }

  async start(): Promise<void> {
    const { options, address, getRecord } = this.context;
    const ports = await chooseRestPorts({ ...options, bind: address.bind }, getRecord());
    const nodes: NodeProcess[] = [];
    for (const [index, name] of options.nodes.entries()) {
      const port = ports[name];
      const isComplete = listOmittedServices(options).length === 0;
      nodes.push(isComplete ? this.#createNode(name, index, port) : await this.#createPartialNode(name, index, port));
    }
    this.all = nodes;
  }

  /** Resolves when all nodes are ready. @throws the error of a node or of the database. */
  async run(): Promise<void> {
    const { databaseStart, broker, waitsForNodes } = this.machine;
    const { home, watch, onWaiting } = this.context;
    const starts = this.all.map((node) =>
      waitsForNodes ? node.startUntilReady(onWaiting) : node.start(databaseStart),
    );
    const refusals = waitsForNodes ? [this.refusal.then((error) => Promise.reject(error))] : [];
    await Promise.race([Promise.all([databaseStart, ...starts]), ...refusals]);
    await keepPorts(home, this.all, broker.own?.ports).catch((thrown: unknown) =>
      watch.note(`the ports cannot be saved, so the next start may use others: ${getErrorMessage(thrown)}`),
    );
  }

  async stop(): Promise<void> {
    // A node may wait for the renewal of its credential.
    this.machine.joined?.stop();
    this.#stopped.abort();
    await Promise.allSettled(this.all.map((node) => node.stop(this.interrupt)));
    await Promise.allSettled(this.all.map(({ name }) => rm(getSettingsFile(this.context.home, name), { force: true })));
  }

  /** Creates a node that lacks services, and saves its settings for the programs that replace them. */
  async #createPartialNode(name: string, index: number, keptPort: number | undefined): Promise<NodeProcess> {
    const { options, home, address } = this.context;
    // The API may start later or in another program, so it cannot report a port that it has chosen.
    const port = keptPort || (await findStablePort(address.bind));
    const env = this.#createEnv(name, index, port);
    await replaceFile(getSettingsFile(home, name), formatSettingsFile(env));
    const lastStage = findLastStage(listOmittedServices(options));
    return this.#createNode(name, index, port, { lastStage, rest: predictRestUrl(env) });
  }

  #createNode(name: string, index: number, port: number | undefined, more: Partial<NodeOptions> = {}): NodeProcess {
    const { options, home, watch } = this.context;
    const node: NodeProcess = new NodeProcess({
      ...watch,
      name: parseNodeId(name),
      program: options.program ?? options.env['DAS_NODE_PROGRAM'] ?? nodeProgram,
      createEnv: () => this.#createEnv(name, index, port),
      logFile: join(home, 'log', `${name}.log`),
      onBrokers: (addresses) => this.machine.broker.recordServers?.(addresses),
      joined: this.machine.joined,
      isPatient: waitsWithoutLimit(options.env),
      // A machine that has joined has no token for the report. The leader learns of the death when the node is back.
      ...(this.machine.joined === undefined && { onDeath: (epoch) => this.#reportDeath(node, epoch) }),
      ...more,
    });
    return node;
  }

  #reportDeath(node: NodeProcess, epoch: string): void {
    const { options, home, watch, getToken } = this.context;
    const listUrls = (): string[] =>
      this.all.flatMap(({ pid, state, rest }) =>
        pid !== node.pid && state === 'ready' && rest ? (findLocalUrl(options, rest) ?? rest) : [],
      );
    const reporter = { home, token: getToken(), clock: watch.clock, listUrls, stopped: this.#stopped.signal };
    void reportDeath(reporter, node, epoch);
  }

  /** Each restart calls it, because addresses can change. */
  #createEnv(name: string, index: number, port: number | undefined): Env {
    const { options, home, address, getGpus } = this.context;
    const { broker, database, nodeEnv, waitsForNodes } = this.machine;
    const node = { name, index, port, home, tokenFile: getTokenFile(home), gpus: getGpus() };
    const servers = { natsUrl: broker.url, natsFallbackUrl: broker.fallbackUrl, databaseUrl: database.url };
    // A given address may be wrong, which a person must learn soon. The servers of this process can only be slow.
    const hasOwnServers = !waitsForNodes && (options.natsUrl ?? options.databaseUrl) === undefined;
    return {
      ...(hasOwnServers && { DAS_CONNECT_TIMEOUT_MS: String(startLimitMs) }),
      ...createNodeEnvironment(options, node, servers),
      ...address.createNodeEnv(broker.own?.server),
      ...nodeEnv,
      ...this.getRelayEnv(),
    };
  }
}
