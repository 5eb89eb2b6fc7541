import type { ClusterClient } from '@das/api-client';
import {
  type Endpoint,
  type EndpointOptions,
  hasStoredTrust,
  listProvenNames,
  listRunningUrls,
  readHomeCa,
  readHomeRecord,
  readState,
  resolveHomes,
  resolveOwnHome,
  resolveToken,
} from '@das/cluster-home';
import { type NodeId, parseNodeId } from '@das/kernel';
import { readServerRecord } from '@das/embedded-servers';
import type { ProcessIo } from '../process-io.js';
import { CliClient } from './cli-client.js';

/**
 * Returns the nodes of the user's homes on this machine that belong to the cluster of `endpoint`, also if they are down. A workspace job
 * waits for them. Reads only small files, and sends no request.
 */
export async function listOwnNodes(
  endpoint: Pick<Endpoint, 'urls' | 'ca'>,
  options: EndpointOptions,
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

interface Caller {
  readonly io: ProcessIo;
  readonly options: EndpointOptions;
}

/**
 * Returns whether the nodes of a cluster may get the user's files and variables (ADR 29). `cluster` is the ID that it has claimed. Reads
 * only small files, and sends no request. @throws HomeAccessError.
 */
export async function isTrusted(caller: Caller, client: ClusterClient, cluster: string): Promise<boolean> {
  if (!(client instanceof CliClient)) return false;
  const { endpoint } = client;
  if (endpoint.home !== undefined) return true;
  const own = await listOwnNames(caller);
  if (listProvenNames(endpoint).some((name) => own.includes(name))) return true;
  return hasStoredTrust(caller.io.env, endpoint, cluster);
}

/** Returns the pins and addresses of the clusters that the user has started or joined. Any user can open the port of a stopped node. */
async function listOwnNames({ io, options }: Caller): Promise<string[]> {
  if (resolveOwnHome(options, io) === undefined) return [];
  const listNames = async (home: string): Promise<string[]> => [
    ...listProvenNames({ urls: [], ca: await readHomeCa(home) }),
    ...(await listRunningUrls(home)),
  ];
  return (await Promise.all(Object.values(resolveHomes(options, io)).map(listNames))).flat();
}

/** Returns the token of a client without its pin, and the tokens of the user's homes. @throws HomeAccessError. */
export function listKnownTokens({ io, options }: Caller, client: ClusterClient): string[] {
  const homes = resolveOwnHome(options, io) === undefined ? [] : Object.values(resolveHomes(options, io));
  const own = client instanceof CliClient ? client.endpoint.token?.replace(/\.[\w-]{43}$/, '') : undefined;
  return [own, ...homes.map((home) => resolveToken(home, {}))].filter((token) => token !== undefined);
}
