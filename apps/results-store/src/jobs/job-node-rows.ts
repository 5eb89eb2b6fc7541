import { type NodeFit, limits } from '@das/contracts';
import type { JobId, NodeId } from '@das/kernel';
import type { JobNode, NodeWork } from '@das/store-core';
import type { Query } from '../database/database.service.js';
import { type Sql, sql, toTable } from '../database/sql.js';
import type { JobNodeEntity } from './job-node.entity.js';

/** The work of a node for the job with the number `no`. */
export type JobNodeWork = NodeWork & { readonly no: number };

/** Adds to the sums of the nodes. Each job and node may appear once. The rows are locked in a fixed order, which prevents deadlocks. */
export const createWorkUpsert = (rows: readonly JobNodeWork[]): Sql => sql`
  insert into job_nodes as n (job_no, node, items, fetched_bytes)
  select no, node, items, "fetchedBytes"
  from ${toTable(rows, 'no int, node text, items bigint, "fetchedBytes" bigint')} order by no, node
  on conflict (job_no, node) do update set items = coalesce(n.items, 0) + excluded.items,
    fetched_bytes = coalesce(n.fetched_bytes + excluded.fetched_bytes, n.fetched_bytes, excluded.fetched_bytes)`;

/** Sets the states of nodes. The last entry of a job and node counts. The rows are locked in the same order as by a commit. */
export function createFitUpsert(fits: readonly (NodeFit & { readonly no: number })[]): Sql {
  const rows = new Map(
    fits.map(({ no, node, ...saved }) => [`${no} ${node}`, { no, node, fit: JSON.stringify(saved) }]),
  );
  return sql`insert into job_nodes (job_no, node, fit)
    select no, node, fit from ${toTable([...rows.values()], 'no int, node text, fit text')} order by no, node
    on conflict (job_no, node) do update set fit = excluded.fit`;
}

export async function readJobNodes(query: Query, job: JobId): Promise<JobNode[]> {
  const rows = await query<JobNodeEntity & { node: NodeId }>(
    sql`select node, items, fetched_bytes, fit from job_nodes where job_no = (select no from jobs where id = ${job})
      order by node limit ${limits.nodesMax}`,
  );
  return rows.map(({ node, items, fetched_bytes, fit }) => ({
    node,
    work: items === null ? undefined : { node, items, fetchedBytes: fetched_bytes ?? undefined },
    saved: fit === null ? undefined : (JSON.parse(fit) as JobNode['saved']),
  }));
}
