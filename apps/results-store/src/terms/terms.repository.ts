import { type ReplyOf, type RequestOf, type claimTerm, type currentTerm, limits, type renewTerm } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { Injectable } from '@nestjs/common';
import { Database, type Query } from '../database/database.service.js';
import { nowMs, sql } from '../database/sql.js';

interface TermRow {
  readonly term: number;
  readonly leader: NodeId | null;
}
const toTerm = ({ term, leader }: TermRow) => ({ term, ...(leader !== null && { leader }) });

/** Grants and renews the term of the leader. */
@Injectable()
export class TermsRepository {
  constructor(private readonly db: Database) {}

  /**
   * Grants a new term if the current term is still `above` (compare and set). Waits for running writes of the previous leader, which hold a
   * share lock. Later writes of that leader are rejected.
   * The expiry is checked again after this wait, so a concurrent renewal prevents the grant. A renewal far in the future also counts as expired.
   * Otherwise no node could lead for a long time after the clock of the database was set back.
   */
  async claimTerm({ node, above, ifExpired = false }: RequestOf<typeof claimTerm>): Promise<ReplyOf<typeof claimTerm>> {
    const waitMs = ifExpired && above > 0 ? limits.termLeaseMs : 0;
    const hasExpired = sql`abs(${nowMs} - renewed_at) >= ${waitMs}`;
    const [granted] = await this.db.queryWithPriority<TermRow>(
      sql`with locked as (select from leadership_term
       where id = 1 and term = ${above} and exists (select from leadership_renewal where ${hasExpired}) for update),
     renewed as (update leadership_renewal set renewed_at = ${nowMs} where exists (select from locked) and ${hasExpired} returning id)
     update leadership_term set term = term + 1, leader = ${node} where id = 1 and exists (select from renewed) returning term, leader`,
    );
    if (granted) return { ...toTerm(granted), granted: true };
    // Unlike a single statement, a transaction waits until the standby has the term.
    const current = await this.db.runTransaction(read);
    // The claim also counts as granted if this node has the new term. In this case, the node has repeated its claim, because the first reply
    // was lost.
    return { ...toTerm(current), granted: current.term === above + 1 && current.leader === node };
  }

  async renewTerm({ node, term }: RequestOf<typeof renewTerm>): Promise<ReplyOf<typeof renewTerm>> {
    const [held] = await this.db.queryWithPriority(
      sql`update leadership_renewal set renewed_at = ${nowMs}
     where id = 1 and exists (select 1 from leadership_term where id = 1 and term = ${term} and leader = ${node}) returning id`,
    );
    if (held) return { term, leader: node, held: true };
    return { ...toTerm(await read(this.db.query)), held: false };
  }

  async currentTerm(): Promise<ReplyOf<typeof currentTerm>> {
    const row = await read(this.db.query);
    return { ...toTerm(row), renewedAgoMs: row.ago };
  }
}

async function read(query: Query): Promise<TermRow & { readonly ago: number }> {
  const [row] = await query<TermRow & { ago: number }>(
    sql`select term, leader, greatest(0, ${nowMs} - renewed_at) as ago
     from leadership_term t join leadership_renewal r on t.id = 1 and r.id = 1`,
  );
  return row ?? { term: 0, leader: null, ago: 0 };
}
