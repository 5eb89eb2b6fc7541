import { createPrivateKey, sign } from 'node:crypto';
import { busTlsName, formatInbox } from '@das/contracts';
import { tryOr } from '@das/kernel';

const createHint = 'create one with `das token create USER --nats-credential FILE`, and pass the content of that file';
const base32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';
/** The bytes before the seed of an Ed25519 key in the format PKCS #8. */
const pkcs8Header = '302e020100300506032b657004220420';

/** A seed of NATS has 2 bytes for its type, 32 for the key, and 2 for a checksum. Nest 11 and 12 use different libraries for NATS, so neither is loaded. */
function toPrivateKey(seed: string) {
  const bits = Array.from(seed, (letter) => base32.indexOf(letter).toString(2).padStart(5, '0')).join('');
  const key = BigInt(`0b${bits.slice(16, 272)}`)
    .toString(16)
    .padStart(64, '0');
  return createPrivateKey({ key: Buffer.from(pkcs8Header + key, 'hex'), format: 'der', type: 'pkcs8' });
}

/** The claim `name` of the JSON Web Token is the ID of the user's token. */
function readSender(jwt: string): unknown {
  const claims = Buffer.from(jwt.split('.')[1] ?? '', 'base64url').toString();
  return tryOr(() => (JSON.parse(claims) as { name?: unknown }).name, undefined);
}

/**
 * Returns the name that ends each subject, and the options with which a NATS client signs in.
 * @throws TypeError if the text is no credential. The message never quotes it. @internal
 */
export function readNatsCredential(text: string, usesTls: boolean): { sender: string; options: object } {
  const jwt = /^eyJ\S+/m.exec(text)?.[0] ?? '';
  const seed = /^SU[A-Z2-7]{56}\b/m.exec(text)?.[0];
  const ca = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/.exec(text)?.[0];
  const sender = readSender(jwt);
  if (typeof sender !== 'string' || seed === undefined)
    throw new TypeError(`the option credential is not a credential for NATS; ${createHint}`);
  if (usesTls && ca === undefined)
    throw new TypeError(`the credential lacks the certificate of the cluster, because it is too old; ${createHint}`);
  const key = toPrivateKey(seed);
  const authenticator = (nonce = '') => ({ jwt, sig: sign(undefined, Buffer.from(nonce), key).toString('base64url') });
  // The certificate of NATS has this name at every address.
  const tls = usesTls && { tls: { ca, servername: busTlsName } };
  return { sender, options: { authenticator, inboxPrefix: formatInbox('client', sender), ...tls } };
}
