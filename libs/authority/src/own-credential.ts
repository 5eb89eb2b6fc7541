import { hostname, networkInterfaces } from 'node:os';
import type { NodeCredential } from '@das/contracts';
import type { Authority } from './authority.js';
import { isTlsName } from './names.js';
import { type Terms, createNodeKeys, issueNodeCredential, toNodeCredential } from './node-credentials.js';

const interfacesMax = 32;

/** Returns the names and addresses under which clients reach a server of this machine. `given` are the ones that the user has named. */
export function listOwnHosts(bind: string, given: readonly string[]): string[] {
  const addresses = Object.values(networkInterfaces()).flatMap((list) => list?.map(({ address }) => address) ?? []);
  const bound = ['0.0.0.0', '::'].includes(bind) ? addresses.slice(0, interfacesMax) : [bind];
  return [...[hostname(), 'localhost', '127.0.0.1', '::1', ...bound].filter(isTlsName), ...given];
}

/** Issues the credential of a node that has the authority. The node keeps the keys of its `earlier` credential. @throws Fault. */
export async function issueOwnCredential(
  authority: Authority,
  node: { readonly name: string; readonly hosts: readonly string[]; readonly earlier: NodeCredential | undefined },
  terms: Terms,
): Promise<NodeCredential> {
  const { name, hosts, earlier } = node;
  const kept = earlier?.ca === authority.ca.certificate && earlier.role === 'authority' ? earlier : undefined;
  const keys = await createNodeKeys(name, hosts, { natsSeed: kept?.natsSeed, tlsKey: kept?.tls?.key });
  const { natsKey, certificateRequest } = keys;
  const issued = await issueNodeCredential(authority, { name, role: 'authority', natsKey, certificateRequest }, terms);
  return toNodeCredential(issued, keys);
}
