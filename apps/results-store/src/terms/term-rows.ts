import type { Query } from '../database/database.service.js';
import { sql } from '../database/sql.js';

/** Reads the term with a share lock. So the store cannot grant a newer term during a leader's write, only before or after it. */
export async function lockTerm(query: Query): Promise<number> {
  const [row] = await query<{ term: number }>(sql`select term from leadership_term where id = 1 for share`);
  return row?.term ?? 0;
}

/**
 * SQL expression for the current term. A leader's writes read the term with a lock. This statement needs no lock, because no leader knows
 * the new job before the statement has ended.
 */
export const currentTermSql = sql`(select term from leadership_term where id = 1)`;
