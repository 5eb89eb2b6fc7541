import {
  Fault,
  type IssuedCredential,
  type NodeCredential,
  type RegisteredNode,
  type RequestOf,
  type renewCredential,
} from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import type { Authority } from './authority.js';
import { signText, verifyText } from './nats-keys.js';
import { type Terms, issueNodeCredential } from './node-credentials.js';

type RenewalRequest = RequestOf<typeof renewCredential>;

/** A request is valid for this time before and after it was signed (ms). Clocks may differ by half of it. */
const requestMs = 600_000;
const formatProof = (node: string, at: number): string => `das renew ${node} ${at}`;

/** Creates the request with which a node renews its credential. `at`: ms since 1970. */
export const createRenewalRequest = ({ name, natsSeed, tls }: NodeCredential, at: number): RenewalRequest => ({
  node: parseNodeId(name),
  at,
  signature: signText(natsSeed, formatProof(name, at)),
  certificate: tls?.certificate,
});

/** Renews a credential. Key and role come from `known`, the record of the node in the database. @throws Fault UNAUTHORIZED. */
export async function renewNodeCredential(
  authority: Authority,
  { node, at, signature, certificate }: RenewalRequest,
  known: RegisteredNode | undefined,
  terms: Terms,
): Promise<IssuedCredential> {
  if (known === undefined || !verifyText(known.natsKey, formatProof(node, at), signature))
    throw new Fault('UNAUTHORIZED', `${node} was removed from the cluster, or has another key than when it joined`, {
      hint: 'run `das node invite` in the cluster, and then the printed `das join` on this machine',
    });
  // Every node with a store can write this role into the database. A node that really has it renews its credential itself.
  if (known.role === 'authority')
    throw new Fault('UNAUTHORIZED', `${node} is registered as an authority, but cannot renew its own credential`, {
      hint: `remove ${node} with \`das node remove\`, and invite it again`,
    });
  if (Math.abs(terms.now - at) > requestMs)
    throw new Fault('UNAUTHORIZED', `the clocks of ${node} and the authority differ by more than 10 minutes`, {
      hint: 'set the wrong clock, for example with timedatectl set-ntp true',
    });
  return issueNodeCredential(authority, { ...known, certificate }, terms);
}
