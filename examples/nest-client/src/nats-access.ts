import { readFileSync } from 'node:fs';
import { credsAuthenticator } from '@nats-io/transport-node';

// For a cluster on this machine, `eval "$(das env)"` sets NATS_URL and DAS_TOKEN. Any other cluster needs NATS_CREDS and DAS_CA_FILE.
const { NATS_URL = 'nats://127.0.0.1:4222', NATS_CREDS, DAS_TOKEN, DAS_CA_FILE } = process.env;

/** The file of `das token create USER --nats-credential FILE`. */
const credential = NATS_CREDS === undefined ? undefined : readFileSync(NATS_CREDS);

/** The last word of each subject. With a credential, it must be the ID of its token. Otherwise it can be any name. */
export const sender = credential === undefined ? 'primes' : readTokenId(credential);

/** The options for Nest's `ClientProxy`. */
export const natsOptions =
  credential === undefined
    ? { servers: [NATS_URL], token: DAS_TOKEN }
    : {
        servers: [NATS_URL],
        authenticator: credsAuthenticator(credential),
        // The certificate of NATS has this name at every address.
        tls: { caFile: DAS_CA_FILE, servername: 'bus.das.internal' },
        inboxPrefix: `_INBOX.client.${sender}`,
      };

/** The credential contains a JSON Web Token, whose claim `name` is the ID. */
function readTokenId(file: Buffer): string {
  const claims = /^[\w-]+\.([\w-]+)\.[\w-]+$/m.exec(file.toString())?.[1];
  if (claims === undefined) throw new Error(`${NATS_CREDS} is not a credential for NATS`);
  return (JSON.parse(Buffer.from(claims, 'base64url').toString()) as { name: string }).name;
}
