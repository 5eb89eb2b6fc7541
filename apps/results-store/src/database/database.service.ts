import { Fault } from '@das/contracts';
import { type Clock, getErrorMessage, succeeds } from '@das/kernel';
import pLimit from 'p-limit';
import { sleep } from '@das/platform';
import { DatabaseClient } from '@das/store-core/database';
import type { Pool, PoolClient, QueryResultRow } from 'pg';
import {
  type DataSource,
  type EntityManager,
  type ObjectLiteral,
  QueryFailedError,
  type SelectQueryBuilder,
} from 'typeorm';
import { ConnectionQueue } from './connection-queue.js';
import { isRolledBack, needsNewConnection, toDatabaseFault } from './database-fault.js';
import type { Sql } from './sql.js';
import { type Connect, type Query, type Transaction, queryRows, runOnClient } from './transaction.js';

export type { Query, WriteAtCommit } from './transaction.js';

/** Maximum number of times that a transaction runs if it fails because of deadlocks, serialization failures or stalls. */
const conflictTriesMax = 6;
/** Pause before the first retry in milliseconds. Each further pause is longer by the same amount. */
const conflictWaitMs = 3;

/** Maximum number of scans that run at once. The other connections stay free for commits and for the term of the leader. */
const scansMax = 2;
/** Maximum number of scans that wait for their turn. */
const waitingScansMax = 32;

/** The connection pool. It converts database errors to faults that callers can handle. */
export class Database {
  readonly #scans = pLimit(scansMax);
  readonly #connections: ConnectionQueue;

  constructor(
    private readonly pool: Pool,
    readonly clock: Clock,
    private readonly dataSource: DataSource,
  ) {
    this.#connections = new ConnectionQueue(pool);
  }

  /**
   * Runs one statement as its own transaction. If it writes nothing, it can return rows that a standby does not have yet.
   * @throws Fault STORE_UNAVAILABLE. It is then unknown whether the statement was executed.
   */
  readonly query: Query = (statement) => this.#query(statement, false);

  /** Like {@link query}, but takes the next free connection, before all statements that wait for one. */
  readonly queryWithPriority: Query = (statement) => this.#query(statement, true);

  /** Like {@link query} for a read, but opens a connection if none is free. Without a standby, waiting commits occupy all of them. */
  readonly queryWithoutWaiting: Query = async (statement) => {
    if (this.pool.idleCount > this.pool.waitingCount) return this.query<never>(statement);
    const client = new DatabaseClient(this.pool.options).on('error', () => undefined);
    try {
      await client.connect();
      return await queryRows<never>(client, statement);
    } catch (thrown) {
      throw toDatabaseFault(thrown);
    } finally {
      void client.end();
    }
  };

  /**
   * Runs `act` with the repositories and query builders of TypeORM. Each statement is its own transaction, as in {@link query}.
   * @throws Fault STORE_UNAVAILABLE if the database is unavailable; any error of `act`.
   */
  withEntityManager<T>(act: (entities: EntityManager) => Promise<T>): Promise<T> {
    const run = (client: PoolClient) => this.#useManager({ connect: () => Promise.resolve(client) }, act);
    return this.#useClient(run).catch(throwAsFault);
  }

  /** Like {@link withEntityManager}, but in one transaction with the guarantees of {@link runTransaction}. `query` runs in the same transaction. */
  runEntityTransaction<T>(act: (entities: EntityManager, query: Query) => Promise<T>): Promise<T> {
    return this.runTransaction((query, _, connect) =>
      this.#useManager({ connect, isTransactionActive: true }, (entities) => act(entities, query)),
    );
  }

  /** Creates a query builder without a connection. `toSubquery` makes it part of a statement. */
  createQueryBuilder(): SelectQueryBuilder<ObjectLiteral> {
    return this.dataSource.createQueryBuilder() as SelectQueryBuilder<ObjectLiteral>;
  }

  /**
   * Runs `act` in a transaction. After a conflict or a stall of this process, `act` runs again, so it must not use values from an earlier
   * run.
   * The first statement is sent together with `begin`. If `begin` fails, this statement runs outside a transaction, so it must not write.
   * Further statements are sent together if `act` does not wait for a reply between them.
   * Resolves when the synchronous standbys have everything that `act` has written or read.
   * @throws Fault STORE_UNAVAILABLE (the transaction may have been committed anyway); any error of `act`, after a rollback.
   */
  async runTransaction<T>(act: Transaction<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#useClient((client) => runOnClient(client, act), { recover: tryRollback });
      } catch (thrown) {
        if (!isRolledBack(thrown) || tries >= conflictTriesMax) throw toDatabaseFault(thrown);
        await sleep(this.clock, conflictWaitMs * tries);
      }
    }
  }

  /**
   * Runs `act`, which reads all parts of a job, when few other such reads run.
   * @throws Fault STORE_UNAVAILABLE if too many wait; any error of `act`.
   */
  async runScan<T>(act: () => Promise<T>): Promise<T> {
    if (this.#scans.pendingCount >= waitingScansMax)
      throw new Fault('STORE_UNAVAILABLE', 'too many timelines are being read', { hint: 'try again later' });
    return this.#scans(act);
  }

  #query<Row extends QueryResultRow>(statement: Sql, isUrgent: boolean): Promise<Row[]> {
    return this.#useClient((client) => queryRows<Row>(client, statement), { isUrgent }).catch(throwAsFault);
  }

  /** Lends a connection to TypeORM. Its own transactions would not wait for the standby, and would not be repeated after a conflict. */
  async #useManager<T>(
    session: { readonly connect: Connect; readonly isTransactionActive?: true },
    act: (entities: EntityManager) => Promise<T>,
  ): Promise<T> {
    try {
      return await act(Object.assign(this.dataSource.createQueryRunner(), session).manager);
    } catch (thrown) {
      throw thrown instanceof QueryFailedError ? thrown.driverError : thrown;
    }
  }

  /** Runs `act` on one connection. After an error, the connection is closed, unless `recover` makes it usable again. */
  async #useClient<T>(
    act: (client: PoolClient) => Promise<T>,
    { recover, isUrgent = false }: { recover?: (client: PoolClient) => Promise<boolean>; isUrgent?: boolean } = {},
  ): Promise<T> {
    const client = await this.#connections.take(isUrgent);
    let broken: Error | undefined;
    let unconfirmed: Fault | undefined;
    // If the connection is lost between two statements, the client emits `error`. Without a listener, this event would end the process.
    const recordError = (error: Error) => (broken ??= error);
    // If the wait for a standby is cancelled, Postgres reports success and only sends a warning, whose text depends on the locale.
    const recordNotice = ({ routine }: { readonly routine: string | undefined }): void => {
      if (routine === 'SyncRepWaitForLSN')
        unconfirmed = new Fault('STORE_UNAVAILABLE', 'the standby of the database has not confirmed the commit');
    };
    client.on('error', recordError).on('notice', recordNotice);
    try {
      const result = await act(client);
      if (unconfirmed) throw unconfirmed;
      return result;
    } catch (thrown) {
      const mayRecover = !broken && !needsNewConnection(thrown);
      const isUsable = mayRecover && (await recover?.(client));
      if (isUsable !== true) broken ??= new Error(getErrorMessage(thrown));
      // A statement on a closed connection does not tell why Postgres has closed it.
      throw isRolledBack(broken) ? broken : thrown;
    } finally {
      client.off('error', recordError).off('notice', recordNotice);
      client.release(broken);
    }
  }
}

function throwAsFault(thrown: unknown): never {
  throw toDatabaseFault(thrown);
}

const tryRollback = (client: PoolClient): Promise<boolean> => succeeds(client.query('rollback'));
