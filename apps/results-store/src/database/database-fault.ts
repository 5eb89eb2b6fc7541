import { Fault } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';

/** Returns the SQLSTATE or the code of a system error, or an empty text. */
export const getErrorCode = (thrown: unknown): string =>
  typeof thrown === 'object' && thrown !== null && 'code' in thrown ? String(thrown.code) : '';

/** Postgres has given up the transaction: after a conflict, after a deadlock, or because this process was idle in it for too long. */
export const isRolledBack = (thrown: unknown): boolean => ['40001', '40P01', '25P03'].includes(getErrorCode(thrown));

/** A newer node has added a column to the result of a prepared statement. The statement then works only on a new connection. */
const isStale = (thrown: unknown): boolean =>
  getErrorCode(thrown) === '0A000' && (thrown as { routine?: string }).routine === 'RevalidateCachedQuery';

/** A server that does not reply gets no rollback, and a stale statement needs a new connection. */
export const needsNewConnection = (thrown: unknown): boolean =>
  getErrorMessage(thrown).includes('Query read timeout') || isStale(thrown);

/**
 * SQLSTATE classes and error codes of an unavailable database: 08 (connection), 25006 (read-only standby), 25P03 and 25P04 (the transaction
 * timed out and its connection was closed), 53 (resources), 57 (shutdown, timeout), 28 (login), 40 (conflicts), and the error codes of
 * sockets and the pool. ENOENT, EACCES and EAGAIN come from a Unix socket whose server restarts or is overloaded.
 */
const away =
  /^(08|25006|25P03|25P04|28|53|57|40)|^E(CONN|PIPE|TIMEDOUT|HOST|NETUNREACH|NOTFOUND|AI_AGAIN|NOENT|ACCES|AGAIN)/;
const awayText =
  /Query read timeout|Connection terminated|timeout expired|timeout exceeded when trying to connect|Client has encountered a connection error|not queryable|Cannot use a pool/i;

/**
 * Converts an error for the caller. If the database is unavailable, returns the Fault STORE_UNAVAILABLE. Returns other database errors
 * unchanged. They count as internal errors.
 */
export function toDatabaseFault(thrown: unknown): unknown {
  if (thrown instanceof Fault) return thrown;
  if (!away.test(getErrorCode(thrown)) && !awayText.test(getErrorMessage(thrown)) && !isStale(thrown)) return thrown;
  return new Fault('STORE_UNAVAILABLE', `the database is unavailable: ${getErrorMessage(thrown)}`, { cause: thrown });
}
