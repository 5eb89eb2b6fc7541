import {
  Fault,
  type NodeCredential,
  type RegisteredNode,
  type RenewalRequest,
  type SealedCredential,
  issuedCredentialSchema,
} from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import type { Authority } from './authority.js';
import { isRenewedUser } from './nats-claims.js';
import { createReplyKeys, sealText, signText, verifyText } from './nats-keys.js';
import { type CredentialParameters, issueNodeCredential, toNodeCredential } from './node-credentials.js';

/** A request is valid for this time before and after it was signed (ms). Clocks may differ by half of it. */
const requestMs = 600_000;

const formatSignedText = ({ node, at, replyKey, certificateRequest = '' }: Omit<RenewalRequest, 'signature'>): string =>
  `das renew ${node} ${at} ${replyKey} ${certificateRequest}`;

/** One try of a node to renew its credential. */
interface Renewal {
  readonly request: RenewalRequest;
  /** Returns the new credential. @throws Error if the reply belongs to another request, node or CA. */
  readonly open: (reply: SealedCredential) => NodeCredential;
}

/** Starts a renewal, also of an expired credential. `at`: ms since 1970. `certificateRequest` must have the key of the credential. */
export function createRenewal(current: NodeCredential, at: number, certificateRequest?: string): Renewal {
  const { name, natsSeed, natsJwt, tls, ca } = current;
  const keys = createReplyKeys();
  const signed = { node: parseNodeId(name), at, replyKey: keys.publicKey, certificateRequest };
  const open = (reply: SealedCredential): NodeCredential => {
    const issued = issuedCredentialSchema.parse(JSON.parse(keys.open(reply)));
    // A removed control node keeps a valid certificate for some time. It must not move this node to a cluster of its own.
    // It knows the public CA, but only the authority can sign for NATS. Without that signature, the node would trust any broker.
    const isSigned = natsJwt === undefined || isRenewedUser(issued.natsJwt ?? '', natsJwt, issued.expiresAt);
    if (!isSigned || issued.ca !== ca || issued.name !== name)
      throw new Error('the new credential is for another cluster or node');
    return toNodeCredential(issued, { natsSeed, tlsKey: tls?.key });
  };
  const signature = signText(natsSeed, formatSignedText(signed));
  return { request: { ...signed, signature, certificate: tls?.certificate }, open };
}

/** Renews a credential. Key and role come from `known`, the row of the node in the database. @throws Fault UNAUTHORIZED, NODE_MISMATCH. */
export async function renewNodeCredential(
  authority: Authority,
  request: RenewalRequest,
  known: RegisteredNode | undefined,
  terms: CredentialParameters,
): Promise<SealedCredential> {
  const { node, at, signature, certificate, certificateRequest } = request;
  if (known === undefined || !verifyText(known.natsKey, formatSignedText(request), signature))
    throw new Fault('UNAUTHORIZED', `${node} was removed from the cluster, or has another key than when it joined`, {
      hint: 'run `das node invite` in the cluster, and then the printed `das join` on this machine',
    });
  // Every node with a store can write this role into the database. A node that really has it renews its credential itself.
  if (known.role === 'authority')
    throw new Fault('UNAUTHORIZED', `${node} is registered as an authority, but cannot renew its own credential`, {
      hint: `remove ${node} with \`das node remove\`, and invite it again`,
    });
  if (Math.abs(terms.now - at) > requestMs)
    throw new Fault('NODE_MISMATCH', `the clocks of ${node} and the authority differ by more than 10 minutes`, {
      hint: 'set the wrong clock, for example with timedatectl set-ntp true',
    });
  const issued = await issueNodeCredential(authority, { ...known, certificate, certificateRequest }, terms);
  return sealText(JSON.stringify(issued), request.replyKey);
}
