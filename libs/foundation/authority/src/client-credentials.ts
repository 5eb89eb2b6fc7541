import type { Authority } from './authority.js';
import { checkSenderName } from './names.js';
import { signUser } from './nats-claims.js';
import { createSeed, toNatsKey } from './nats-keys.js';
import { createPrivateKeyPem, createRequest, readRequest, signCertificate } from './x509.js';

/** The token of a user, for which a credential is issued. Times are in ms since 1970. */
interface TokenOfUser {
  readonly tokenId: string;
  readonly expiresAt?: number | undefined;
}

/** Creates the NATS key of a client. Only `natsKey` is sent to the cluster. */
export function createNatsKeys(): { natsSeed: string; natsKey: string } {
  const natsSeed = createSeed('user');
  return { natsSeed, natsKey: toNatsKey(natsSeed) };
}

/** Issues the NATS credential (JWT) of a client. Its sender is the ID of its token. @throws Fault REQUEST_INVALID. */
export const issueNatsCredential = (
  authority: Authority,
  { tokenId, natsKey, expiresAt }: TokenOfUser & { readonly natsKey: string },
): Promise<string> => signUser(authority, { name: tokenId, role: 'client', natsKey, expiresAt });

/** Creates the TLS key of a client. Only `certificateRequest` is sent to the cluster. */
export async function createClientKeys(): Promise<{ key: string; certificateRequest: string }> {
  const key = createPrivateKeyPem();
  return { key, certificateRequest: await createRequest(key, 'client', []) };
}

/** Issues a certificate that only a client can use. Its common name is the ID of the token. @throws Fault REQUEST_INVALID. */
export async function issueClientCertificate(
  { ca }: Authority,
  request: TokenOfUser & { readonly certificateRequest: string; readonly now: number },
): Promise<string> {
  const { tokenId, certificateRequest, now, expiresAt = Infinity } = request;
  const { publicKey } = await readRequest(certificateRequest);
  return signCertificate(ca, {
    usage: 'client',
    commonName: checkSenderName(tokenId),
    hosts: [],
    publicKey,
    now,
    expiresAt,
  });
}
