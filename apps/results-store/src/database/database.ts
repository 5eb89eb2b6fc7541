import { Fault } from '@das/contracts';
import { InvalidRequestError, toStoreFault } from '@das/store';
import { type Clock, getErrorMessage } from '@das/kernel';
import process from 'node:process';
import type { Writable } from 'node:stream';
import type { Client, Pool, PoolClient, QueryResultRow } from 'pg';
import { type DataSource, type EntityManager, QueryFailedError } from 'typeorm';
import { sleep } from '@das/platform';

/** Maximum number of times that a transaction runs if it fails because of deadlocks or serialization failures. */
const conflictTriesMax = 6;
/** Pause before the first retry in milliseconds. Each further pause is longer by the same amount. */
const conflictWaitMs = 3;

/** Runs a statement, in a transaction or on its own. With `name`, Postgres prepares the statement once per connection. */
export type Query = <Row extends QueryResultRow>(
  text: string,
  values?: readonly unknown[],
  name?: string,
) => Promise<Row[]>;

/**
 * Sends a statement together with the commit of the transaction, which saves a round trip. If the statement fails, the transaction fails.
 */
export type WriteAtCommit = (text: string, values?: readonly unknown[], name?: string) => undefined;

/**
 * Makes the commit of its transaction wait until the synchronous standbys have everything that the transaction has read. Does nothing on a
 * server without such standbys.
 * A commit that waits for a standby becomes visible if its session ends or Postgres restarts, and a failover can then still lose it. So a
 * row that can be read does not justify the reply "already stored". Postgres waits only for transactions that have written to its log.
 */
export const waitForStandbySql = `select pg_logical_emit_message(true, 'das', '')
  where current_setting('synchronous_standby_names') <> '' and current_setting('synchronous_commit') <> 'off'`;

/** The connection pool. It converts database errors to faults that callers can handle. */
export class Database {
  constructor(
    private readonly pool: Pool,
    private readonly clock: Clock,
    private readonly dataSource: DataSource,
  ) {}

  /**
   * Runs one statement as its own transaction. If it writes nothing, it can return rows that a standby does not have yet.
   * @throws Fault STORE_UNAVAILABLE. It is then unknown whether the statement was executed.
   */
  readonly query: Query = async (text, values = [], name) => {
    try {
      return await this.#useClient((client) => queryRows(client, text, values, name));
    } catch (thrown) {
      throw toDatabaseFault(thrown);
    }
  };

  /**
   * Runs `act` with the repositories and query builders of TypeORM, on one connection of the pool.
   * @throws Fault STORE_UNAVAILABLE if the database is unavailable; any error of `act`.
   */
  async useEntities<T>(act: (entities: EntityManager) => Promise<T>): Promise<T> {
    const runner = this.dataSource.createQueryRunner();
    let client: Client | undefined;
    try {
      client = (await runner.connect()) as Client;
      return await act(runner.manager);
    } catch (thrown) {
      const cause: unknown = thrown instanceof QueryFailedError ? thrown.driverError : thrown;
      // The server does not reply. Close the connection, so that the pool does not use it for the next statement.
      if (silent.test(getErrorMessage(cause))) void client?.end();
      throw toDatabaseFault(cause);
    } finally {
      await runner.release();
    }
  }

  /**
   * Runs `act` in a transaction. After a conflict with another transaction, `act` runs again, so it must not use values from an earlier
   * run.
   * The first statement is sent together with `begin`. If `begin` fails, this statement runs outside a transaction, so it must not write.
   * Further statements are sent together if `act` does not wait for a reply between them.
   * Resolves when the synchronous standbys have everything that `act` has written or read.
   * @throws Fault STORE_UNAVAILABLE (the transaction may have been committed anyway); any error of `act`, after a rollback.
   */
  async runTransaction<T>(act: (query: Query, lastly: WriteAtCommit) => Promise<T>): Promise<T> {
    for (let tries = 1; ; tries++) {
      try {
        return await this.#useClient((client) => runOnClient(client, act), tryRollback);
      } catch (thrown) {
        if (!isConflict(thrown) || tries >= conflictTriesMax) throw toDatabaseFault(thrown);
        await sleep(this.clock, conflictWaitMs * tries);
      }
    }
  }

  /** Runs `act` on one connection. After an error, the connection is closed, unless `recover` makes it usable again. */
  async #useClient<T>(
    act: (client: PoolClient) => Promise<T>,
    recover?: (client: PoolClient) => Promise<boolean>,
  ): Promise<T> {
    const client = await this.pool.connect();
    let broken: Error | undefined;
    let unconfirmed: Fault | undefined;
    // If the connection is lost between two statements, the client emits `error`. Without a listener, this event would end the process.
    const recordError = (error: Error) => (broken = error);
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
      // A server that does not reply gets no rollback.
      const isUsable = !broken && !silent.test(getErrorMessage(thrown)) && (await recover?.(client));
      if (isUsable !== true) broken ??= new Error(getErrorMessage(thrown));
      throw thrown;
    } finally {
      client.off('error', recordError).off('notice', recordNotice);
      client.release(broken);
    }
  }
}

/**
 * Runs a transaction on one connection. Statements are sent without waiting for earlier replies, which saves round trips. Replies arrive in
 * the same order.
 * @throws the first error. After this error, Postgres rejects all later statements of the transaction, and `commit` rolls it back.
 */
async function runOnClient<T>(
  client: PoolClient,
  act: (query: Query, lastly: WriteAtCommit) => Promise<T>,
): Promise<T> {
  const sent: Promise<unknown>[] = [];
  const send = <R>(ask: () => Promise<R>): Promise<R> => {
    batchWrites(client);
    const answer = ask();
    sent.push(answer);
    // The reply is awaited later. If the statement fails before that, Node.js would report an unhandled rejection without this handler.
    answer.catch(() => undefined);
    return answer;
  };
  const waitForAnswers = async (): Promise<void> => {
    for (const answer of sent) await answer;
  };
  const began = send(() => client.query('begin'));
  const query: Query = async (text, values = [], name) => {
    const rows = send(() => queryRows<never>(client, text, values, name));
    await began;
    return rows;
  };
  const lastly: WriteAtCommit = (text, values = [], name) => void send(() => queryRows(client, text, values, name));
  try {
    const result = await act(query, lastly);
    await began;
    lastly(waitForStandbySql, [], 'wait-for-standby');
    void send(() => client.query('commit'));
    await waitForAnswers();
    return result;
  } catch (thrown) {
    await waitForAnswers();
    throw thrown;
  }
}

/**
 * Sends all statements of one tick of the event loop to Postgres in a single write. Separate writes would cost more system calls, and each
 * of them would wake up the server.
 */
function batchWrites(client: PoolClient): void {
  const { stream } = (client as unknown as { connection: { stream: Writable } }).connection;
  stream.cork();
  process.nextTick(() => stream.uncork());
}

async function queryRows<Row extends QueryResultRow>(
  on: Pick<PoolClient, 'query'>,
  text: string,
  values: readonly unknown[],
  name: string | undefined,
): Promise<Row[]> {
  return (await on.query<Row>({ text, values: [...values], ...(name && { name }) })).rows;
}

const tryRollback = (client: PoolClient): Promise<boolean> =>
  client.query('rollback').then(
    () => true,
    () => false,
  );

const getErrorCode = (thrown: unknown): string =>
  typeof thrown === 'object' && thrown !== null && 'code' in thrown ? String(thrown.code) : '';

const isConflict = (thrown: unknown): boolean => ['40001', '40P01'].includes(getErrorCode(thrown));

/**
 * SQLSTATE classes and error codes of an unavailable database: 08 (connection), 25006 (read-only standby), 25P03 and 25P04 (the transaction
 * timed out and its connection was closed), 53 (resources), 57 (shutdown, timeout), 28 (login), 40 (conflicts), and the error codes of
 * sockets and the pool. ENOENT, EACCES and EAGAIN come from a Unix socket whose server restarts or is overloaded.
 */
const away =
  /^(08|25006|25P03|25P04|28|53|57|40)|^E(CONN|PIPE|TIMEDOUT|HOST|NETUNREACH|NOTFOUND|AI_AGAIN|NOENT|ACCES|AGAIN)/;
const silent = /Query read timeout/;
const awayText =
  /Query read timeout|Connection terminated|timeout exceeded when trying to connect|Client has encountered a connection error|not queryable|Cannot use a pool/i;

/**
 * Converts an error for the caller. If the database is unavailable, returns the Fault STORE_UNAVAILABLE. Returns other database errors
 * unchanged. They count as internal errors.
 */
export function toDatabaseFault(thrown: unknown): unknown {
  if (thrown instanceof Fault) return thrown;
  if (thrown instanceof InvalidRequestError) return toStoreFault(thrown);
  if (!away.test(getErrorCode(thrown)) && !awayText.test(getErrorMessage(thrown))) return thrown;
  return new Fault('STORE_UNAVAILABLE', `the database is unavailable: ${getErrorMessage(thrown)}`, { cause: thrown });
}
