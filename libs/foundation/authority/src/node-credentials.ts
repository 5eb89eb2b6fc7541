import type { IssuedCredential, NodeCredential, NodeRole } from '@das/contracts';
import type { Authority } from './authority.js';
import { checkSenderName, checkTlsNames, createRefusal } from './names.js';
import { signUser } from './nats-claims.js';
import { createSeed, toNatsKey } from './nats-keys.js';
import { createPrivateKeyPem, createRequest, readOwnCertificate, readRequest, signCertificate } from './x509.js';

/** The private keys of a node, which never leave its machine, and their public parts for the authority. */
export interface NodeKeys {
  readonly natsSeed: string;
  readonly natsKey: string;
  readonly tlsKey: string;
  /** Contains the name of the node and the hosts for its certificate. */
  readonly certificateRequest: string;
}

/** Creates the keys of a node, or only a new request for the given keys. @throws Fault if a host is not allowed in a certificate. */
export async function createNodeKeys(
  name: string,
  hosts: readonly string[],
  { natsSeed = createSeed('user'), tlsKey = createPrivateKeyPem() }: Partial<NodeKeys> = {},
): Promise<NodeKeys> {
  const certificateRequest = await createRequest(tlsKey, name, checkTlsNames(hosts));
  return { natsSeed, natsKey: toNatsKey(natsSeed), tlsKey, certificateRequest };
}

/** The node that gets a credential. A worker gets no certificate. Other roles need a request or an earlier certificate. */
export interface Applicant {
  readonly name: string;
  readonly role: NodeRole;
  readonly natsKey: string;
  readonly certificateRequest?: string | undefined;
  /** For a renewal: the new certificate gets the key and the hosts of this one. */
  readonly certificate?: string | undefined;
}

/** The part of a credential that is the same for all nodes. */
export interface CredentialParameters {
  /** ms since 1970. */
  readonly now: number;
  readonly lifetimeMs: number;
  /** The credential of the issuing node. The new one gets the same keys, and a NATS credential only if this one has one. */
  readonly like: Pick<NodeCredential, 'variablesKey' | 'busToken' | 'natsJwt'>;
}

/** Issues the credential of a node. The caller has checked that the node may have this name and role. @throws Fault REQUEST_INVALID. */
export async function issueNodeCredential(
  authority: Authority,
  applicant: Applicant,
  { now, lifetimeMs, like }: CredentialParameters,
): Promise<IssuedCredential> {
  const { name, role, natsKey } = applicant;
  const expiresAt = now + lifetimeMs;
  const natsJwt = await signUser(authority, { name, role, natsKey, expiresAt });
  const common = {
    name,
    role,
    issuedAt: now,
    expiresAt,
    ca: authority.ca.certificate,
    variablesKey: like.variablesKey,
  };
  const bus = like.natsJwt === undefined ? { busToken: like.busToken } : { natsJwt };
  if (role === 'worker') return { ...common, ...bus };
  const { publicKey, hosts } = await readSubject(authority, applicant);
  const content = { commonName: name, hosts: checkTlsNames([name, ...hosts]), publicKey, now, expiresAt };
  const certificate = await signCertificate(authority.ca, { usage: 'server', ...content });
  return { ...common, ...bus, certificate };
}

async function readSubject({ ca }: Authority, { name, role, certificateRequest, certificate }: Applicant) {
  if (certificateRequest !== undefined) return readRequest(certificateRequest);
  const earlier = certificate && (await readOwnCertificate(ca, certificate, checkSenderName(name)));
  if (earlier) return earlier;
  throw createRefusal(
    `the role ${role} needs a certificate request, or a certificate that this CA has issued to ${name}`,
  );
}

/** Adds the private keys to the answer of the authority. The result is the content of DAS_CREDENTIAL_FILE. */
export function toNodeCredential(
  { certificate, ...issued }: IssuedCredential,
  { natsSeed, tlsKey: key }: { readonly natsSeed: string; readonly tlsKey?: string | undefined },
): NodeCredential {
  return { ...issued, natsSeed, ...(certificate !== undefined && key !== undefined && { tls: { key, certificate } }) };
}
