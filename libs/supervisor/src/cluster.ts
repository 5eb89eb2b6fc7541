import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import type { Duplex } from 'node:stream';
import type { ServerRecord } from '@das/contracts';
import { type Clock, type NodeId, getErrorMessage, parseNodeId } from '@das/kernel';
import { type CredentialError, type Gpu, SystemClock, findGpus, waitsWithoutLimit } from '@das/platform/basics';
import type { Cluster } from './cluster-handle.js';
import {
  type ClusterOptions,
  createNodeEnvironment,
  findLocalUrl,
  isMqttUrl,
  needsAuthority,
  nodeProgram,
} from './cluster-options.js';
import { type ClusterState, getTokenFile } from './cluster-state.js';
import { AddressFollower } from './follow-address.js';
import { ensureKeyrings } from './home/gossip-keyring.js';
import { type HomeRecord, readHomeRecord, saveRefusal } from './home/home-record.js';
import { secureHome } from './home/secured-home.js';
import { HomeWatch } from './home-watch.js';
import { JoinedNode } from './joined/joined-node.js';
import { chooseRestPorts, keepPorts } from './servers/kept-ports.js';
import { AnnouncedServers } from './nats/announced-servers.js';
import { type Servers, openServer } from './relay/broker-link.js';
import type { Target } from './relay/uplink.js';
import { ClusterRelay } from './relay/cluster-relay.js';
import type { ServerMachine } from './replication/server-machine.js';
import { ServerReaper } from './server-reaper.js';
import type { NatsServerOptions } from './nats/nats.js';
import { type OwnBroker, startOwnBroker } from './servers/own-broker.js';
import { startOwnPostgres } from './servers/own-postgres.js';
import { type NodeHandle, NodeProcess } from './node-process.js';
import type { WatchOptions, WatchedServer } from './server-watch.js';
import { removeSocketFolder } from './postgres/socket-folder.js';
import { StateFile, describeCluster } from './state-file.js';
import { type StoredToken, ensureToken } from './token.js';
import { removeUnusedFolders } from './home/unused-folders.js';

/** The nodes and servers of one home. Use `startCluster`. */
export class LocalCluster implements Cluster {
  readonly home: string;
  token = '';
  nodes: readonly NodeProcess[] = [];
  nats: WatchedServer | undefined;
  postgres: WatchedServer | undefined;
  #phase: ClusterState['state'] = 'starting';
  #gpus: readonly Gpu[] = [];
  #serverReaper: ServerReaper | undefined;
  #servers: Promise<unknown> = Promise.resolve();
  #ownDatabaseUrl: string | undefined;
  #storedToken: Promise<StoredToken> | undefined;
  #broker: OwnBroker | undefined;
  #watch: HomeWatch | undefined;
  #announced: AnnouncedServers | undefined;
  #machine: ServerMachine | undefined;
  #relay: ClusterRelay | undefined;
  #stopped: Promise<void> | undefined;
  readonly #address: AddressFollower;
  readonly #joined: JoinedNode | undefined;
  readonly #stateFile: StateFile;
  readonly #clock: Clock;

  constructor(private readonly options: ClusterOptions) {
    this.home = resolve(options.home);
    this.#clock = options.clock ?? new SystemClock();
    this.#joined =
      options.joined && new JoinedNode(options.joined, { ...options, home: this.home, clock: this.#clock });
    this.#address = new AddressFollower(options);
    this.#stateFile = new StateFile(this.home, this.#clock, () => this.#collectState());
  }

  readonly #note = (message: string): void => this.options.note?.(message);

  get tokenFile(): string {
    return getTokenFile(this.home);
  }
  get urls(): readonly string[] {
    const urls = this.nodes.flatMap((node) => node.rest ?? []);
    return [...urls.flatMap((url) => findLocalUrl(this.options, url) ?? []), ...urls];
  }
  get natsUrl(): string {
    return this.#broker?.front?.url ?? this.#brokerUrl;
  }
  get #brokerUrl(): string {
    if (this.#joined?.verifiesBroker)
      return this.#announced?.putFirst(this.#joined.brokerUrl) ?? this.#joined.brokerUrl;
    return this.#joined?.brokerUrl ?? this.options.natsUrl ?? this.#machine?.natsUrl ?? this.nats?.url ?? '';
  }
  get refusal(): Promise<CredentialError> {
    const first = Promise.race([...this.nodes, this.#machine].flatMap((part) => part?.refusal ?? []));
    return first.then((error) => saveRefusal(this.home, error).then(() => error));
  }
  get databaseUrl(): string | undefined {
    return this.options.databaseUrl === 'none' ? undefined : (this.options.databaseUrl ?? this.#ownDatabaseUrl);
  }

  getNode(name: string): NodeHandle {
    const found = this.nodes.find((node) => node.name === name);
    if (!found)
      throw new RangeError(`there is no node ${name}; the nodes are ${this.nodes.map((node) => node.name).join(', ')}`);
    return found;
  }

  openTunnel(target: Target): Promise<Duplex> {
    return openServer(this.#tunnelEnds, target, this.#clock);
  }

  readonly #tunnelEnds: Servers = {
    listApiUrls: () => [
      // The ports of a loopback cluster also accept TLS.
      ...this.urls.map((url) => (this.#broker?.front ? url.replace('http:', 'https:') : url)),
      ...(this.#joined ? [this.#joined.url] : []),
    ],
    listBrokerUrls: () => [this.#brokerUrl, this.#announced?.fallbackUrl].flatMap((urls) => urls?.split(',') ?? []),
  };

  claim(): Promise<void> {
    return this.#stateFile.claim();
  }

  async start(): Promise<void> {
    this.#gpus = await findGpus(this.options.env, this.#note);
    if (this.#stopped) return;
    if (!this.options.joined) this.#storedToken = ensureToken(this.home, this.options.token);
    this.token = (await this.#storedToken)?.token ?? '';
    await this.#address.check();
    await removeUnusedFolders(this.home, this.options.nodes);
    const record = await readHomeRecord(this.home);
    // Creates keyrings only if the cluster starts its own NATS server. An existing server may already connect other nodes. The new nodes
    // then request the keyring from these nodes.
    if (this.options.natsUrl === undefined) await ensureKeyrings(this.home, this.options.nodes);
    if (this.#stopped) return;
    this.#serverReaper = new ServerReaper();
    const { database } = await (this.options.servers
      ? this.#startServerMachine(this.options.servers, record)
      : this.#startServers(record));
    if (this.#stopped) return;
    await this.#startRelay();
    if (this.#stopped) return;
    this.#startWatch();
    const ports = await chooseRestPorts({ ...this.options, bind: this.#address.bind }, record);
    if (this.#stopped) return;
    this.nodes = this.options.nodes.map((name, index) => this.#createNode(parseNodeId(name), index, ports[name]));
    await this.#startNodes(database);
    await keepPorts(this.home, this.nodes, this.#broker?.ports).catch((thrown: unknown) =>
      this.#note(`the ports cannot be saved, so the next start may use others: ${getErrorMessage(thrown)}`),
    );
    if (record.refusal && (this.#joined ?? this.#machine)) await saveRefusal(this.home, undefined);
    this.#phase = 'ready';
    await this.#save();
  }

  /** The other server machines may need this one for their majority, so it keeps running while its nodes cannot start. So does a container. */
  async #startNodes(database: Promise<void> | undefined): Promise<void> {
    const retries = this.#machine?.isAlone === false || (this.#joined && waitsWithoutLimit(this.options.env));
    const starts = this.nodes.map((node) => (retries ? node.startUntilReady(this.#onWaiting) : node.start(database)));
    await Promise.race([Promise.all([database, ...starts]), ...(retries ? [this.refusal.then(raise)] : [])]);
  }

  readonly #onWaiting = (): void => {
    if (this.#phase !== 'starting') return;
    this.#phase = 'waiting';
    void this.#save();
  };

  async #startRelay(): Promise<void> {
    const { options, home } = this;
    if (options.via === undefined && options.relayPort === undefined) return;
    const [name, servers] = [options.nodes[0] ?? 'relay', this.#tunnelEnds];
    const { bind } = this.#address;
    this.#relay = new ClusterRelay({ ...options, bind, name, home, servers, clock: this.#clock, note: this.#note });
    await this.#relay.start();
  }

  #startWatch(): void {
    this.#watch = new HomeWatch({
      home: this.home,
      clock: this.#clock,
      note: this.#note,
      saveState: () => (this.#stateFile.isSaved ? Promise.resolve() : this.#save()),
    });
    this.#watch.start();
    this.#address.follow({
      clock: this.#clock,
      findGossipBind: this.#joined?.findGossipBind,
      nats: this.nats,
      getNodes: () => (this.#phase === 'ready' ? this.nodes : undefined),
      reopenRelay: () => this.#relay?.listenOn(this.#address.bind),
    });
  }

  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #stop(): Promise<void> {
    const wasReady = this.#phase === 'ready';
    this.#phase = 'stopping';
    this.#watch?.stop();
    this.#address.stop();
    this.#joined?.stop();
    this.#stateFile.stopRestoring();
    // A server that is still starting cannot be stopped yet. So first wait until it has started.
    await this.#servers;
    await this.#announced?.flush();
    await Promise.allSettled(this.nodes.map((node) => node.stop()));
    await this.#relay?.stop();
    this.#broker?.front?.close();
    await this.nats?.stop();
    await this.#machine?.stop();
    await this.postgres?.stop();
    if (this.options.databaseUrl === undefined) await removeSocketFolder(join(this.home, 'postgres'));
    await this.#serverReaper?.dismiss();
    await rm(join(this.home, 'pids'), { recursive: true, force: true });
    if (!wasReady) await this.#restoreToken();
    await this.#stateFile.release();
  }

  async #restoreToken(): Promise<void> {
    const stored = await this.#storedToken?.catch(() => undefined);
    await stored
      ?.restore()
      .catch((thrown: unknown) => this.#note(`the previous token cannot be restored: ${getErrorMessage(thrown)}`));
  }

  /** Resolves when the nodes can start. They load their code while Postgres starts: `database` resolves when it runs. */
  async #startServers(record: HomeRecord): Promise<{ database: Promise<void> | undefined }> {
    const { natsUrl, databaseUrl } = this.options;
    let onUrl!: (url: string) => void;
    const url = new Promise<string>((resolve) => (onUrl = resolve));
    const database = databaseUrl === undefined ? this.#startPostgres(onUrl) : undefined;
    // The first start creates its keys while initdb runs.
    const bus = natsUrl === undefined ? this.#startNats(record) : this.#findOtherNats(natsUrl);
    this.#servers = Promise.allSettled([bus, database]);
    await bus;
    if (database) this.#ownDatabaseUrl = await Promise.race([url, database.then(() => url)]);
    return { database };
  }

  /** Resolves when one of the three machines has the primary database. */
  async #startServerMachine(servers: ServerRecord, record: HomeRecord): Promise<{ database?: undefined }> {
    const options = { ...this.#watchOptions, home: this.home, env: this.options.env, onWaiting: this.#onWaiting };
    const starting = import('./replication/server-machine.js').then(async ({ ServerMachine }) => {
      await this.#secureHome();
      const machine = (this.#machine = await ServerMachine.prepare(servers, options));
      await this.#startNats(record, machine.natsOptions);
      machine.start();
      return machine;
    });
    this.#servers = Promise.allSettled([starting]);
    const machine = await starting;
    await Promise.race([machine.primary, machine.refusal.then(raise)]);
    this.#ownDatabaseUrl = machine.databaseUrl;
    return {};
  }

  async #startNats(record: HomeRecord, ofServer?: Partial<NatsServerOptions>): Promise<void> {
    const [{ home, token }, authority] = [this, await this.#secureHome()];
    const parts = { home, token, authority, watch: this.#watchOptions, address: this.#address };
    this.#broker = await startOwnBroker(this.options, record, parts, ofServer);
    this.nats = this.#broker.server;
    // Saves the state immediately, which also tells the reaper about this server. The reaper can then stop the server, even if the
    // supervisor is killed while it starts another one.
    void this.#save();
  }

  readonly #secureHome = () => secureHome(this.home, this.options.env, this.#clock.now());

  async #findOtherNats(natsUrl: string): Promise<void> {
    if (needsAuthority(this.options)) await this.#secureHome();
    if (this.#stopped || this.options.via || isMqttUrl(natsUrl)) return;
    this.#announced = new AnnouncedServers({ home: this.home, natsUrl, note: this.#note });
    await this.#announced.load();
  }

  async #startPostgres(onUrl: (url: string) => void): Promise<void> {
    this.postgres = await startOwnPostgres(this.home, this.options.env, this.#watchOptions, onUrl);
    void this.#save();
  }

  get #watchOptions(): WatchOptions {
    const { revive = true } = this.options;
    return { clock: this.#clock, revive, onChange: () => void this.#save(), note: this.#note };
  }

  #createNode(name: NodeId, index: number, port: number | undefined): NodeProcess {
    const node = { name, index, home: this.home, tokenFile: this.tokenFile, gpus: this.#gpus, port };
    const createEnv = () => {
      const bus = { natsUrl: this.#brokerUrl, natsFallbackUrl: this.#announced?.fallbackUrl };
      const env = createNodeEnvironment(this.options, node, { ...bus, databaseUrl: this.databaseUrl });
      return {
        ...env,
        ...this.#address.createNodeEnv(this.nats),
        ...this.#joined?.nodeEnv,
        ...this.#relay?.nodeEnv,
        ...this.#machine?.nodeEnv,
      };
    };
    const logFile = join(this.home, 'log', `${name}.log`);
    const program = this.options.program ?? this.options.env['DAS_NODE_PROGRAM'] ?? nodeProgram;
    const onBrokers = (addresses: unknown): void => {
      this.#announced?.record(addresses);
      this.#joined?.learnServers(this.#announced?.addresses ?? []);
    };
    return new NodeProcess({
      name,
      program,
      createEnv,
      logFile,
      onBrokers,
      joined: this.#joined,
      isPatient: waitsWithoutLimit(this.options.env),
      ...this.#watchOptions,
    });
  }

  /** Saves the current state, and informs the reaper about the servers. */
  #save(): Promise<void> {
    const { patroni, etcd } = this.#machine?.processes.running ?? {};
    this.#serverReaper?.watch([
      ...[this.nats, patroni, etcd].map((server) => ({ pid: server?.pid ?? 0, signal: 'TERM' as const })),
      // SIGINT requests a fast shutdown of Postgres. After SIGTERM, Postgres would wait until its clients disconnect.
      ...(this.postgres ? [{ pid: this.postgres.pid ?? 0, signal: 'INT' as const }] : []),
    ]);
    return this.#stateFile.save();
  }

  #collectState(): Promise<ClusterState> {
    const { nodes, nats, postgres, tokenFile, options } = this;
    const servers = { nats, postgres, ...this.#machine?.processes.running };
    return describeCluster(
      { state: this.#phase, tokenFile, nodes, servers, frontUrl: this.#broker?.front?.url },
      options,
    );
  }
}

const raise = (error: Error): Promise<never> => Promise.reject(error);
