import { type NodeRow, listNodeRows } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import { type ServiceBus, requestPages } from '@das/messaging';

/** The list of the nodes of a secured cluster, by name. */
export type NodeRows = ReadonlyMap<NodeId, NodeRow>;

/** Time for each page (ms). It is short, because callers continue with their previous list. */
const timeoutMs = 2_000;

/** Reads the list from the store. @throws Fault if no store replies. */
export async function readNodeRows(bus: Pick<ServiceBus, 'request'>): Promise<NodeRows> {
  const pages = await requestPages(bus, listNodeRows, { timeoutMs });
  return new Map(pages.flatMap(({ nodes }) => nodes).map((row) => [row.name, row]));
}
