import { join } from 'node:path';
import { getTokenFile, saveRefusal } from '@das/cluster-home';
import { getErrorMessage, parseNodeId, startLimitMs } from '@das/kernel';
import { type CredentialError, type Env, type Gpu, waitsWithoutLimit } from '@das/platform/basics';
import { createNodeEnvironment, nodeProgram } from './cluster-options.js';
import type { Component } from './lifecycle.js';
import { chooseRestPorts, keepPorts } from './machines/kept-ports.js';
import type { Machine, MachineContext } from './machines/machine.js';
import { NodeProcess } from './node-process.js';

/** The nodes of one machine. `start` only creates them, so that a watch can begin before {@link run} and end before `stop`. */
export class NodeGroup implements Component {
  all: readonly NodeProcess[] = [];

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
    this.all = options.nodes.map((name, index) => this.#createNode(name, index, ports[name]));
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
    await Promise.allSettled(this.all.map((node) => node.stop()));
  }

  #createNode(name: string, index: number, port: number | undefined): NodeProcess {
    const { options, home, watch } = this.context;
    return new NodeProcess({
      ...watch,
      name: parseNodeId(name),
      program: options.program ?? options.env['DAS_NODE_PROGRAM'] ?? nodeProgram,
      createEnv: () => this.#createEnv(name, index, port),
      logFile: join(home, 'log', `${name}.log`),
      onBrokers: (addresses) => this.machine.broker.recordServers?.(addresses),
      joined: this.machine.joined,
      isPatient: waitsWithoutLimit(options.env),
    });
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
