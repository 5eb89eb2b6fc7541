import type { ClusterClient } from '@das/client';
import { hasStoredTrust, listProvenNames, listRunningUrls } from '@das/supervisor';
import type { ProcessIo } from '../process-io.js';
import { CliClient } from './cli-client.js';
import { type GlobalOptions, readHomeCa, resolveHomes, resolveOwnHome } from './endpoint.js';

interface Caller {
  readonly io: ProcessIo;
  readonly options: GlobalOptions;
}

/**
 * Returns whether the nodes of a cluster may get the user's files and variables (ADR 104). `cluster` is the ID that it has claimed. Reads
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
