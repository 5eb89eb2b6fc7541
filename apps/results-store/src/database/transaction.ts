import process from 'node:process';
import type { ClientBase, PoolClient, QueryResultRow } from 'pg';
import { type Sql, sql, toPrepared } from './sql.js';

/** Runs a prepared statement, in a transaction or on its own. */
export type Query = <Row extends QueryResultRow>(statement: Sql) => Promise<Row[]>;

/**
 * Sends a statement together with the commit of the transaction, which saves a round trip. If the statement fails, the transaction fails.
 * Pass `changesRows` only if the statement changes at least one row. The commit then needs no {@link standbyWaitSql}.
 */
export type WriteAtCommit = (statement: Sql, certainty?: 'changesRows') => undefined;

/** Resolves with the connection of a transaction, after `begin` has succeeded. */
export type Connect = () => Promise<PoolClient>;
export type Transaction<T> = (query: Query, writeAtCommit: WriteAtCommit, connect: Connect) => Promise<T>;

/**
 * Makes the commit of its transaction wait until the synchronous standbys have everything that the transaction has read. Does nothing on a
 * server without such standbys.
 * A commit that waits for a standby becomes visible if its session ends or Postgres restarts, and a failover can then still lose it. So a
 * row that can be read does not justify the reply "already stored". Postgres waits only for transactions that have written to its log.
 */
export const standbyWaitSql = sql`select pg_logical_emit_message(true, 'das', '')
  where current_setting('synchronous_standby_names') <> '' and current_setting('synchronous_commit') <> 'off'`;

/**
 * Runs a transaction on one connection. Statements are sent without waiting for earlier replies, which saves round trips. Replies arrive in
 * the same order.
 * @throws the first error. After this error, Postgres rejects all later statements of the transaction, and `commit` rolls it back.
 */
export async function runOnClient<T>(client: PoolClient, act: Transaction<T>): Promise<T> {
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
  const query: Query = async (statement) => {
    const rows = send(() => queryRows<never>(client, statement));
    await began;
    return rows;
  };
  let hasWritten = false;
  const writeAtCommit: WriteAtCommit = (statement, certainty) => {
    hasWritten ||= certainty === 'changesRows';
    void send(() => queryRows(client, statement));
  };
  try {
    const result = await act(query, writeAtCommit, () => began.then(() => client));
    await began;
    if (!hasWritten) writeAtCommit(standbyWaitSql);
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
  const { stream } = client.connection;
  stream.cork();
  process.nextTick(() => stream.uncork());
}

export async function queryRows<Row extends QueryResultRow>(client: ClientBase, statement: Sql): Promise<Row[]> {
  return (await client.query<Row>(toPrepared(statement))).rows;
}
