import { resolve } from 'node:path';
import type { Duplex } from 'node:stream';
import {
  type ByServer,
  type ClusterState,
  getTokenFile,
  saveRefusal,
  serverKinds,
  serverNames,
} from '@das/cluster-home';
import {
  type Gpu,
  CredentialError,
  SystemClock,
  findGpus,
  readEnvironment,
  recordHome,
  unlessAborted,
} from '@das/platform/basics';
import { type Servers, type Target, ClusterRelay, openServer } from '@das/relay';
import { type WatchedServer, ServerReaper } from '@das/embedded-servers';
import { type Cancel, slowStartMs } from '@das/kernel';
import { type Cluster, StartAbortedError } from './cluster-handle.js';
import { type ClusterOptions, findLocalUrl, readMqttUrl } from './cluster-options.js';
import { AddressFollower } from './follow-address.js';
import { HomeSetup } from './home-setup.js';
import { HomeWatch } from './home-watch.js';
import { type Component, Lifecycle, Resource } from './lifecycle.js';
import type { Machine, MachineContext } from './machines/machine.js';
import { createMachine } from './machines/machine-kinds.js';
import { NodeGroup } from './node-group.js';
import type { NodeProcess } from './node-process.js';
import { StateFile, describeCluster } from './state-file.js';

/**
 * Starts a cluster and resolves when every node is ready.
 * @throws Error with a readable reason, for example HomeInUseError, a port in use, or the error of a node. After an error, all started
 * processes are stopped.
 */
export async function startCluster(options: ClusterOptions): Promise<Cluster> {
  const cluster = new LocalCluster({
    ...options,
    natsUrl: options.natsUrl ?? readMqttUrl(options.env),
  });
  await cluster.claim();
  if (!options.isUnlisted) await recordHome(cluster.home, readEnvironment());
  try {
    await unlessAborted(options.signal, cluster.start(), () => new StartAbortedError());
    return cluster;
  } catch (thrown) {
    if (thrown instanceof CredentialError) await saveRefusal(cluster.home, thrown);
    await cluster.stop();
    throw thrown;
  }
}

/** The nodes and servers of one home. {@link start} lists them in order, and they stop in reverse order. Use `startCluster`. */
class LocalCluster implements Cluster {
  readonly home: string;
  #phase: ClusterState['state'] = 'starting';
  /** Exists once the cluster needs it, because it listens on the current address. */
  #relay: ClusterRelay | undefined;
  /** Undefined until they are listed. */
  #gpus: readonly Gpu[] | undefined;
  #startNote: string | undefined;
  #cancelNotes: Cancel = () => undefined;
  readonly #lifecycle = new Lifecycle();
  readonly #reaper = new Resource(
    () => new ServerReaper(),
    (reaper) => reaper.dismiss(),
  );
  readonly #context: MachineContext;
  readonly #stateFile: StateFile;
  readonly #setup: HomeSetup;
  readonly #machine: Machine;
  readonly #nodes: NodeGroup;

  constructor(private readonly options: ClusterOptions) {
    const { clock = new SystemClock(), revive = true } = options;
    const home = (this.home = resolve(options.home));
    const setup = (this.#setup = new HomeSetup(home, options));
    this.#context = {
      options,
      home,
      watch: { clock, revive, onChange: () => void this.#save(), note: (message) => options.note?.(message) },
      address: new AddressFollower(options),
      getToken: () => setup.token,
      getRecord: () => setup.record,
      onWaiting: () => void (this.#phase === 'starting' && this.#enter('waiting')),
    };
    this.#stateFile = new StateFile(home, clock, () => this.#collectState());
    this.#machine = createMachine(this.#context);
    this.#nodes = new NodeGroup(
      { ...this.#context, getGpus: () => this.#gpus ?? [] },
      this.#machine,
      () => this.#relay?.nodeEnv,
    );
  }

  /** Makes this process the supervisor of the home. After an error, do not call {@link stop}. @throws HomeInUseError, HomeAccessError. */
  async claim(): Promise<void> {
    await this.#stateFile.claim();
    await this.#lifecycle.start([{ stop: () => this.#stateFile.release() }]);
  }

  start(): Promise<void> {
    this.#cancelNotes = this.#context.watch.clock.callEvery(slowStartMs, () => this.#noteSlowStart());
    return this.#lifecycle.start([
      { start: async () => (this.#gpus = await findGpus(this.options.env, this.#context.watch.note)) },
      this.#setup,
      { start: () => this.#context.address.check() },
      this.#reaper,
      ...this.#machine.components,
      { start: () => this.#startRelay(), stop: () => this.#relay?.stop() },
      this.#nodes,
      ...this.#createWatches(),
      { start: () => this.#nodes.run() },
      { start: () => this.#cancelNotes() },
      { start: () => this.#setup.confirm() },
      { start: () => this.#enter('ready') },
    ]);
  }

  stop(interrupt?: AbortSignal): Promise<void> {
    this.#nodes.interrupt ??= interrupt;
    this.#phase = 'stopping';
    this.#cancelNotes();
    this.#stateFile.stopRestoring();
    return this.#lifecycle.stop();
  }

  get token(): string {
    return this.#setup.token;
  }
  get tokenFile(): string {
    return getTokenFile(this.home);
  }
  get nodes(): readonly NodeProcess[] {
    return this.#nodes.all;
  }
  get urls(): readonly string[] {
    const urls = this.nodes.flatMap((node) => node.rest ?? []);
    return [...urls.flatMap((url) => findLocalUrl(this.options, url) ?? []), ...urls];
  }
  get nats(): WatchedServer | undefined {
    return this.#machine.broker.own?.server;
  }
  get natsUrl(): string {
    return this.#frontUrl ?? this.#machine.broker.url;
  }
  get postgres(): WatchedServer | undefined {
    return this.#machine.database.servers?.postgres;
  }
  get databaseUrl(): string | undefined {
    return this.#machine.database.url;
  }
  get refusal(): Promise<CredentialError> {
    return this.#nodes.refusal;
  }
  get #servers(): ByServer<WatchedServer> {
    return { nats: this.nats, ...this.#machine.database.servers };
  }
  get #frontUrl(): string | undefined {
    return this.#machine.broker.own?.front?.url;
  }

  getNode(name: string): NodeProcess {
    const found = this.nodes.find((node) => node.name === name);
    if (found) return found;
    throw new RangeError(`there is no node ${name}; the nodes are ${this.nodes.map((node) => node.name).join(', ')}`);
  }

  openTunnel(target: Target): Promise<Duplex> {
    return openServer(this.#tunnelEnds, target, this.#context.watch.clock);
  }

  readonly #tunnelEnds: Servers = {
    listApiUrls: () => [
      // The ports of a loopback cluster also accept TLS.
      ...this.urls.map((url) => (this.#frontUrl ? url.replace('http:', 'https:') : url)),
      ...(this.#machine.joined ? [this.#machine.joined.url] : []),
    ],
    listBrokerUrls: () =>
      [this.#machine.broker.url, this.#machine.broker.fallbackUrl].flatMap((urls) => urls?.split(',') ?? []),
  };

  /** The state file carries the note to a command that waits for this process. */
  #noteSlowStart(): void {
    const node = this.nodes.find(({ state }) => state !== 'ready');
    const awaited = this.#gpus === undefined ? 'nvidia-smi' : (node?.waitsFor ?? 'the message broker or the database');
    const note = `the start still waits for ${awaited}; the logs are in ${resolve(this.home, 'log')}`;
    if (note === this.#startNote) return;
    this.#startNote = note;
    this.options.note?.(note);
    void this.#save();
  }

  async #startRelay(): Promise<void> {
    const { options, home, watch, address } = this.#context;
    if (options.via === undefined && options.relayPort === undefined) return;
    const name = options.nodes[0] ?? 'relay';
    this.#relay = new ClusterRelay({ ...options, ...watch, bind: address.bind, name, home, servers: this.#tunnelEnds });
    await this.#relay.start();
  }

  #createWatches(): Component[] {
    const { home, watch, address } = this.#context;
    const saveState = () => (this.#stateFile.isSaved ? Promise.resolve() : this.#save());
    const follow = (): void =>
      address.follow({
        clock: watch.clock,
        findGossipBind: this.#machine.joined?.findGossipBind,
        nats: this.nats,
        getNodes: () => (this.#phase === 'ready' ? this.nodes : undefined),
        reopenRelay: () => this.#relay?.listenOn(address.bind),
      });
    return [new HomeWatch({ ...watch, home, saveState }), { start: follow, stop: () => address.stop() }];
  }

  #enter(phase: ClusterState['state']): Promise<void> {
    this.#phase = phase;
    return this.#save();
  }

  /** Saves the current state, and informs the reaper about the servers. */
  #save(): Promise<void> {
    this.#reaper.value?.watch(
      serverNames.map((name) => ({ pid: this.#servers[name]?.pid ?? 0, signal: serverKinds[name].stopSignal })),
    );
    return this.#stateFile.save();
  }

  #collectState(): Promise<ClusterState> {
    const { nodes, tokenFile, options } = this;
    const startNote = this.#phase === 'starting' ? this.#startNote : undefined;
    return describeCluster(
      { state: this.#phase, startNote, tokenFile, nodes, servers: this.#servers, frontUrl: this.#frontUrl },
      options,
    );
  }
}
