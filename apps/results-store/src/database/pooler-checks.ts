// The store needs sessions of its own. It prepares statements, holds a lock while it migrates, and its settings end stalled transactions.
import { getErrorMessage } from '@das/kernel';
import { StartError } from '@das/platform';
import type { Pool } from 'pg';

const createPoolerError = (reason: string): StartError =>
  new StartError(`DAS_DATABASE_URL leads to a connection pooler, such as PgBouncer: ${reason}`, {
    hint: 'nothing was changed; set it to the direct address of Postgres, because the nodes need sessions of their own, and pool them',
  });

/** Returns an error for the start if a pooler has refused the settings of a session. Postgres itself has other words for a wrong setting. */
export function explainRefusedSettings(thrown: unknown): StartError | undefined {
  const refusal = /unsupported startup parameter[\w :]*/.exec(getErrorMessage(thrown))?.[0];
  return refusal === undefined ? undefined : createPoolerError(`it refuses the settings of a session (${refusal})`);
}

/**
 * Asks Postgres whether it has received a setting with which the session was opened. A pooler opens its own sessions.
 * @throws StartError if it has not.
 */
export async function checkSessionIsDirect(pool: Pool): Promise<void> {
  const { rowCount } = await pool.query(
    `select from pg_settings where name = 'idle_in_transaction_session_timeout' and source = 'client'`,
  );
  if (rowCount === 0) throw createPoolerError('the settings of a session do not reach Postgres');
}
