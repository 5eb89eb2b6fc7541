import { isDeepStrictEqual } from 'node:util';
import type { ServerRecord } from '@das/contracts';
import { getAuthorityFile } from '@das/cluster-home';
import { type Cancel, formatAddress, getErrorMessage } from '@das/kernel';
import { CredentialError, type Env, type StartError, replaceFile } from '@das/platform/basics';
import {
  type NatsServerOptions,
  type WatchOptions,
  formatDatabaseUrl,
  listAddresses,
  listServerFiles,
  writeServerRecord,
} from '@das/embedded-servers';
import { hasStandby, isLeftBehind, isSettled, planMemberStep, planStrictCommits } from './core/server-plan.js';
import { isAlone, renderNatsRoutes } from './configuration.js';
import { checkServerPorts, prepareServers } from './prepare.js';
import { type EtcdView, NoMajorityError, ServerClient } from './server-client.js';
import { ServerProcesses, stopOrphanedPostgres } from './server-processes.js';
import { SharedAuthority } from './shared-authority.js';

/**
 * Pause between two looks at etcd (ms). No failover waits for a round, so complete servers need few of them. Node.js would close the
 * connection to etcd after 5 s.
 */
const roundMs = { changing: 1_000, settled: 4_000 } as const;
/** A problem is reported when it has lasted this long (ms). Shorter ones are part of each start. */
const reportDelayMs = { noMajority: 15_000, other: 60_000 } as const;
/** A standby that is far behind gets this number of rounds to connect, before its database is copied again. */
const behindRoundsMax = 30;

interface Options extends WatchOptions {
  readonly home: string;
  readonly env: Env;
  /** Called when a problem has lasted for some time, and other machines may be its cause. */
  readonly onWaiting: () => void;
}

/**
 * Runs the servers of one of three machines. The members of etcd are the list of these machines. In each round, the machine reads that list,
 * and takes one step towards being a full member. It never promotes a database: Patroni decides every failover.
 */
export class ServerMachine {
  readonly #primary = Promise.withResolvers<void>();
  readonly #refusal = Promise.withResolvers<CredentialError>();
  /** Resolves when a database accepts writes. Rejects if the first machine cannot start a server. */
  readonly primary = this.#primary.promise;
  /** Resolves if the other machines have no place for this one. */
  readonly refusal = this.#refusal.promise;
  #hasPrimary = false;
  #isStrict = false;
  #pauseMs: number = roundMs.changing;
  #behindRounds = 0;
  #isStopped = false;
  #problem: { readonly since: number; isReported: boolean } | undefined;
  #round: Promise<void> = Promise.resolve();
  #cancelRound: Cancel = () => undefined;
  readonly #authority: SharedAuthority;

  private constructor(
    private record: ServerRecord,
    private readonly options: Options,
    private readonly client: ServerClient,
    readonly processes: ServerProcesses,
    private readonly natsProgram: string,
  ) {
    const authorityFile = getAuthorityFile(options.home, options.env);
    this.#authority = new SharedAuthority({ ...options, authorityFile, natsUrl: this.natsUrl });
  }

  /** Checks the machine and writes its configuration. Starts no process. @throws StartError. */
  static async prepare(record: ServerRecord, options: Options): Promise<ServerMachine> {
    const { home, env, clock } = options;
    await stopOrphanedPostgres(home, options);
    await checkServerPorts(record.address);
    const tools = await prepareServers(home, record, { env, now: clock.now() });
    const client = await ServerClient.open(listServerFiles(home));
    const onCannotStart = (error: StartError): void => machine.#reportFailedStart(error);
    const processes = new ServerProcesses(home, tools, { ...options, onCannotStart });
    const machine = new ServerMachine(record, options, client, processes, tools.programs['nats-server']);
    return machine;
  }

  /** The NATS servers of all machines, the own one first. */
  get natsUrl(): string {
    const { record } = this;
    return listAddresses(record)
      .map((address) => `tls://${formatAddress(address, record.natsPort)}`)
      .join(',');
  }
  get natsOptions(): Pick<NatsServerOptions, 'binary' | 'port' | 'renderRoutes'> {
    const renderRoutes = () => renderNatsRoutes(this.record, listServerFiles(this.options.home));
    return { binary: this.natsProgram, port: this.record.natsPort, renderRoutes };
  }
  get databaseUrl(): string {
    return formatDatabaseUrl(this.options.home, this.record);
  }
  /** The results-stores follow the file, so they need no restart when a machine joins. */
  get nodeEnv(): Env {
    const file = listServerFiles(this.options.home).databaseUrl;
    return { ...this.record.settings, DAS_DATABASE_URL: undefined, DAS_DATABASE_URL_FILE: file };
  }
  get isAlone(): boolean {
    return isAlone(this.record, this.record.members);
  }

  /** Starts the rounds. They continue until {@link stop}, however long the other machines are away. */
  start(): void {
    if (this.#isStopped) return;
    this.#round = this.#advance()
      .then(
        () => this.#endProblem(),
        (thrown: unknown) => this.#noteProblem(thrown),
      )
      .then(() => {
        this.#cancelRound = this.options.clock.callAfter(this.#pauseMs, () => this.start());
      });
  }

  /** Stops the servers. A primary first hands its role to a standby, so that commits pause only for a moment. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#round;
    this.#cancelRound();
    await this.#handOver().catch((thrown: unknown) =>
      this.options.note(`no standby has taken over the database: ${getErrorMessage(thrown)}`),
    );
    await this.processes.stop();
  }

  async #handOver(): Promise<void> {
    const { name, address } = this.record;
    if (!this.processes.running.patroni || !(await this.client.check(address, 'primary'))) return;
    if (hasStandby(await this.client.listDatabases(address)))
      this.options.note(await this.client.switchOver(address, name));
  }

  async #advance(): Promise<void> {
    const { processes, client } = this;
    this.#pauseMs = roundMs.changing;
    if (processes.hasEtcdData || this.isAlone) await processes.startEtcd(this.record);
    const view = await client.readEtcd(listAddresses(this.record));
    const step = planMemberStep(view.members, this.record, processes.hasEtcdData);
    if (step.kind === 'removed' || step.kind === 'full') return this.#refuse(step.kind);
    await this.#saveMembers(view);
    if (step.kind === 'add') return client.addLearner(view, this.record.address);
    if (step.kind === 'promote') return client.promote(view, step.member);
    if (step.kind === 'start') await processes.startEtcd(this.record);
    // Patroni uses only the etcd of its machine, and exits unless that one has a vote and a majority.
    if (view.source === this.record.address) await processes.startPatroni(this.record);
    await this.#authority.restoreRevocations();
    await this.#watchDatabase(view);
  }

  async #watchDatabase({ members }: EtcdView): Promise<void> {
    const { client, record } = this;
    if (!this.#hasPrimary) {
      if (!(await client.hasPrimary(members)))
        throw new Error('no machine has the primary database yet; see log/patroni.log');
      this.#hasPrimary = true;
      this.#primary.resolve();
    }
    const databases = await client.listDatabases(record.address).catch(() => []);
    if (this.#isStrict && isSettled(members, databases)) this.#pauseMs = roundMs.settled;
    this.#behindRounds = isLeftBehind(databases, record.name) ? this.#behindRounds + 1 : 0;
    // Patroni deletes the standby before it connects. So this machine must be able to reach the primary.
    if (this.#behindRounds >= behindRoundsMax && (await client.hasPrimary(members))) await this.#copyDatabase();
    const change = planStrictCommits(members, databases);
    if (this.#isStrict || change === undefined) return;
    await client.changeSettings(record.address, change);
    this.#isStrict = true;
  }

  async #copyDatabase(): Promise<void> {
    this.#behindRounds = 0;
    await this.client.copyAgain(this.record.address);
    this.options.note('this machine was away for too long to catch up, so it copies the database again');
  }

  async #saveMembers(view: EtcdView): Promise<void> {
    const members = view.members.map(({ name, address }) => ({ name: name || address, address }));
    if (isDeepStrictEqual(members, this.record.members)) return;
    const { home } = this.options;
    const record = { ...this.record, members };
    await replaceFile(listServerFiles(home).databaseUrl, formatDatabaseUrl(home, record));
    await writeServerRecord(home, record);
    this.record = record;
  }

  /** Other machines may need the etcd and the NATS of this one for their majority. So only a machine that is alone gives up. */
  #reportFailedStart(error: StartError): void {
    if (this.isAlone && !this.#hasPrimary) this.#primary.reject(error);
    else this.options.note(error.message);
  }

  #refuse(reason: 'removed' | 'full'): void {
    const { name } = this.record;
    const message =
      reason === 'full' ? `the cluster has three servers without ${name}` : `the server ${name} was replaced`;
    const hint = `rename ${this.options.home}, which has old keys and may have a copy of the database; then \`das node invite\` on a server machine prints how to join again`;
    this.#refusal.resolve(new CredentialError(message, { hint }));
  }

  #noteProblem(thrown: unknown): void {
    const { clock, note, onWaiting } = this.options;
    const problem = (this.#problem ??= { since: clock.monotonic(), isReported: false });
    const limitMs = thrown instanceof NoMajorityError ? reportDelayMs.noMajority : reportDelayMs.other;
    if (problem.isReported || clock.monotonic() - problem.since < limitMs) return;
    problem.isReported = true;
    note(`this machine waits for the servers: ${getErrorMessage(thrown)}`);
    if (!this.isAlone) onWaiting();
  }

  #endProblem(): void {
    if (this.#problem?.isReported) this.options.note('the servers work again');
    this.#problem = undefined;
  }
}
