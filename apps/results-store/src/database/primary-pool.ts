import { Socket } from 'node:net';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import type { Logger } from '@das/platform';
import pg, { type ClientBase, type Pool, type PoolConfig } from 'pg';
import { type DatabaseHost, type Primary, choosePrimary } from '@das/store-core/database';

/** Interval between two probes of a server (ms). All servers share one timer, so that an idle process wakes up less often. */
const probeEveryMs = 500;
/** Interval at which the list of servers is read again (ms). */
const followMs = 1_000;

/**
 * Returns the timeline of a primary, and null on a standby. The name of a WAL file begins with its timeline, and any user may read it.
 * Aurora refuses the functions of the WAL. Its servers share one storage, so none of them lacks a commit, and one timeline serves for all.
 */
const timelineSql = `select case when pg_is_in_recovery() then null when to_regproc('aurora_version') is not null then '1'
  else left(pg_walfile_name(pg_current_wal_lsn()), 8) end as timeline`;

/** The server is read-only. The connection is closed, and nothing was written. */
class StandbyError extends Error {
  /** SQLSTATE `cannot_connect_now`. */
  readonly code = '57P03';
  constructor() {
    super('the server is a standby and read-only');
  }
}

/** @throws StandbyError; the error of the driver if the server did not reply. */
async function readTimeline(server: Pick<ClientBase, 'query'>): Promise<number> {
  const timeline = (await server.query<{ timeline: string | null }>(timelineSql)).rows[0]?.timeline;
  if (typeof timeline !== 'string') throw new StandbyError();
  return Number.parseInt(timeline, 16);
}

/** The open sockets of a pool. The driver alone cannot end a statement whose server is silent. */
class Sockets {
  readonly #open = new Set<Socket>();

  readonly create = (): Socket => {
    const socket = new Socket();
    this.#open.add(socket);
    return socket.once('close', () => this.#open.delete(socket));
  };

  destroy(): void {
    for (const socket of this.#open) socket.destroy();
  }
}

/**
 * A connection pool that follows the primary among several servers. It probes each server on a connection of its own. If another server
 * has become the primary, all running statements fail, and new connections go to that server.
 * One address can also lead to the new primary: a probe without a reply closes its connection, and the next one finds a new timeline.
 * A slow reply alone ends no statement, so a busy machine causes no failover.
 */
export class PrimaryPool extends pg.Pool {
  #primary: Primary | undefined;
  readonly #sockets = new Sockets();
  readonly #probeSockets = new Sockets();
  readonly #probes = new Map<DatabaseHost, Pool>();
  readonly #probeSettings: PoolConfig;
  #stopFollowing: Cancel | undefined;
  #stopProbing: Cancel | undefined;
  /** The servers whose probe waits for a reply. */
  readonly #asked = new Set<DatabaseHost>();

  constructor(
    settings: PoolConfig,
    hosts: readonly DatabaseHost[],
    private readonly clock: Clock,
    private readonly logger: Pick<Logger, 'warn'>,
  ) {
    // The old primary may return as a standby, which would reply with outdated rows. The types of the driver do not declare that the pool
    // awaits `onConnect`.
    const checkPrimary = readTimeline as (client: ClientBase) => void;
    super({ ...settings, onConnect: checkPrimary });
    this.options.stream = this.#sockets.create;
    this.#probeSettings = {
      ...settings,
      max: 1,
      query_timeout: settings.connectionTimeoutMillis,
      stream: this.#probeSockets.create,
    };
    for (const host of hosts) this.#addProbe(host);
  }

  /** Reads the list of servers again and again, so that a server can be added or replaced without a restart. */
  follow(listHosts: () => Promise<readonly DatabaseHost[]>): void {
    const update = (hosts: readonly DatabaseHost[]): void => {
      if (this.ending) return;
      for (const [host, probe] of this.#probes) {
        if (hosts.some(({ url }) => url === host.url)) continue;
        this.#probes.delete(host);
        void probe.end();
      }
      for (const host of hosts) {
        const probe = this.#addProbe(host);
        if (probe) void this.#probe(host, probe);
      }
    };
    // A list that cannot be read leaves the servers as they are.
    this.#stopFollowing = this.clock.callEvery(followMs, () => void listHosts().then(update, () => undefined));
  }

  /** Returns undefined if the server has a probe already. */
  #addProbe(host: DatabaseHost): Pool | undefined {
    if ([...this.#probes.keys()].some(({ url }) => url === host.url)) return undefined;
    // If an idle connection is lost, the next probe opens a new one.
    const probe = new pg.Pool({ ...this.#probeSettings, connectionString: host.url }).on('error', () => undefined);
    this.#probes.set(host, probe);
    return probe;
  }

  /**
   * Starts the probes, and waits for the first result of each. Call this once, before the first statement.
   * @throws AggregateError with the error of each server if none of them is a primary.
   */
  async findPrimary(): Promise<void> {
    const probeAll = () => Promise.all([...this.#probes].map(([host, probe]) => this.#probe(host, probe)));
    this.#stopProbing = this.clock.callEvery(probeEveryMs, () => void probeAll());
    const failures = (await probeAll()).filter((failure) => failure !== undefined);
    if (this.#primary !== undefined) return;
    const reasons = failures.map(({ host, error }) => `${host.where}: ${getErrorMessage(error)}`);
    const errors = failures.map(({ error }) => error);
    throw new AggregateError(errors, `no server accepts writes (${reasons.join('; ')})`);
  }

  override end(): Promise<void>;
  override end(callback: () => void): void;
  override end(callback?: () => void): Promise<void> | void {
    this.#stopFollowing?.();
    this.#stopProbing?.();
    for (const probe of this.#probes.values()) if (!probe.ending) void probe.end();
    this.#probeSockets.destroy();
    return callback ? super.end(callback) : super.end();
  }

  /** Probes a server, unless its last probe still waits. Resolves with the error if the server is not a primary. */
  async #probe(host: DatabaseHost, probe: Pool): Promise<{ host: DatabaseHost; error: unknown } | undefined> {
    if (this.#asked.has(host)) return undefined;
    this.#asked.add(host);
    const result = await readTimeline(probe).catch((error: unknown) => ({ host, error }));
    this.#asked.delete(host);
    if (this.ending) return undefined;
    this.#use(choosePrimary(this.#primary, host, typeof result === 'number' ? result : undefined));
    return typeof result === 'number' ? undefined : result;
  }

  #use(primary: Primary | undefined): void {
    const old = this.#primary;
    this.#primary = primary;
    if (primary === undefined || (primary.host === old?.host && primary.timeline === old.timeline)) return;
    this.options.connectionString = primary.host.url;
    this.#sockets.destroy();
    if (old)
      this.logger.warn({ from: old.host.where, to: primary.host.where }, 'another database server is now the primary');
  }
}
