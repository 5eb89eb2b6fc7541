import { type NodeId, parseNodeId } from '@das/kernel';
import { readHomeRecord, readServerRecord, readState } from '@das/supervisor';
import { type Endpoint, type GlobalOptions, readHomeCa, resolveHomes, resolveOwnHome } from './endpoint.js';

/**
 * Returns the nodes of the user's homes on this machine that belong to the cluster of `endpoint`, also if they are down. A job in place
 * waits for them. Reads only small files, and sends no request.
 */
export async function listOwnNodes(
  endpoint: Pick<Endpoint, 'urls' | 'ca'>,
  options: GlobalOptions,
  io: Parameters<typeof resolveHomes>[1],
): Promise<NodeId[]> {
  if (resolveOwnHome(options, io) === undefined) return [];
  const homes = new Set(Object.values(resolveHomes(options, io)));
  return (await Promise.all([...homes].map((home) => listNodesOfHome(home, endpoint)))).flat();
}

async function listNodesOfHome(home: string, { urls, ca }: Pick<Endpoint, 'urls' | 'ca'>): Promise<NodeId[]> {
  const nodes = (await readState(home))?.nodes ?? [];
  const hasAddress = nodes.some(({ rest }) => rest !== undefined && urls.includes(rest));
  // A cluster of several machines has its own CA, of which each home has a copy.
  if (!hasAddress && (ca === undefined || ca.trim() !== (await readHomeCa(home))?.trim())) return [];
  if (nodes.length > 0) return nodes.map(({ name }) => name);
  const name = (await readHomeRecord(home)).joined?.name ?? (await readServerRecord(home))?.name;
  return name === undefined ? [] : [parseNodeId(name)];
}
