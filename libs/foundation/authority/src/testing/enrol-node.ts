import type { NodeRole } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import type { Authority } from '../authority.js';
import { createNodeKeys, issueNodeCredential, toNodeCredential } from '../node-credentials.js';

export const terms = { now: Date.now(), lifetimeMs: 3_600_000, like: { variablesKey: 'key', natsJwt: '' } };

/** Returns the credential of a new node, and its record in the database. */
export async function enrolNode(
  issuer: Authority,
  name: string,
  role: NodeRole,
  { now = terms.now, hosts = ['10.0.0.5'] } = {},
) {
  const keys = await createNodeKeys(name, hosts);
  const issued = await issueNodeCredential(issuer, { name, role, ...keys }, { ...terms, now });
  return {
    credential: toNodeCredential(issued, keys),
    known: { name: parseNodeId(name), role, natsKey: keys.natsKey },
  };
}
