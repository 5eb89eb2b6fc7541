import { type JobEvent, type Participant, participantsMax } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type NodeWork, listParticipants } from '@das/store';
import type { Query } from '../database/database.js';
import { type Sql, sql, toTable } from '../database/sql.js';
import type { FactsRow } from './job-rows.js';

/** The work of a node for the job with the number `no`. */
export type JobNodeWork = NodeWork & { readonly no: number };

/** Adds to the sums of the nodes. Each job and node may appear once. The rows are locked in a fixed order, which prevents deadlocks. */
export const createWorkUpsert = (rows: readonly JobNodeWork[]): Sql => sql`
  insert into job_nodes as n (job_no, node, items, fetched_bytes)
  select * from ${toTable(rows, 'no int, node text, items bigint, "fetchedBytes" bigint')} order by no, node
  on conflict (job_no, node) do update set items = n.items + excluded.items,
    fetched_bytes = coalesce(n.fetched_bytes + excluded.fetched_bytes, n.fetched_bytes, excluded.fetched_bytes)`;

/** Returns how the nodes take part in a job. */
export async function readParticipants(query: Query, { no, id }: FactsRow): Promise<Participant[]> {
  const [rows, notes] = await Promise.all([
    query<{ node: NodeId; items: number; fetched_bytes: number | null }>(
      sql`select node, items, fetched_bytes from job_nodes where job_no = ${no} order by node limit ${participantsMax}`,
    ),
    query<{ event: string }>(
      sql`select event from events where job = ${id} and kind = 'note' and event like '%"left":%' order by seq limit ${participantsMax}`,
    ),
  ]);
  return listParticipants(
    rows.map(({ node, items, fetched_bytes }) => ({ node, items, fetchedBytes: fetched_bytes ?? undefined })),
    notes.map(({ event }) => JSON.parse(event) as JobEvent),
  );
}
