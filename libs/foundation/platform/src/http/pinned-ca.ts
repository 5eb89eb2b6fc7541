import { X509Certificate, createHash } from 'node:crypto';
import { DasError, tryOr } from '@das/kernel';
import { type Trust, requestHttp } from './request-http.js';

/** The certificate of a CA has less than 1 KB. The server is not verified yet, so it gets little memory and time. */
const caBytesMax = 16 * 1024;
const fetchMs = 10_000;

/** A server is not a node of the cluster that has issued a token. It has received no secret. */
export class PinMismatchError extends DasError {
  readonly code = 'PIN_MISMATCH';
  readonly retryable = false;
}

/** Divides the text `das_<id>_<secret>.<pin>`. Any other text is a token without a pin. */
export function splitPin(text: string): { readonly token: string; readonly pin: string | undefined } {
  const [, token = text, pin] = /^(das_[\w-]+)\.([\w-]+)$/.exec(text) ?? [];
  return { token, pin };
}

/**
 * Returns the certificate (PEM) of the CA of the node at `url`, if its public key has this pin. Sends no secret.
 * @throws PinMismatchError; the system's error if the connection fails.
 */
export async function fetchPinnedCa(url: string, pin: string, tunnel?: Trust['tunnel']): Promise<string> {
  const response = await requestHttp(`${url}/v1/ca`, {
    isUnverified: true,
    tunnel,
    signal: AbortSignal.timeout(fetchMs),
  });
  let text = '';
  for await (const chunk of response.body) if ((text += String(chunk)).length > caBytesMax) break;
  const ca = tryOr(() => new X509Certificate(text), undefined);
  // Only the checked certificate is returned, because the server could have appended its own.
  if (ca !== undefined && computePin(ca.toString()) === pin) return ca.toString();
  throw new PinMismatchError(
    ca === undefined
      ? `${url} has no CA of a cluster (status ${response.status}); the token was not sent`
      : `the CA at ${url} is not the one of the token; the token was not sent`,
    { hint: 'check the address and that the token is complete, or ask for a new one (`das token create`)' },
  );
}

/** Returns the pin of a CA: the SHA-256 of its public key in base64url. @throws Error if `ca` is no certificate. */
export const computePin = (ca: string): string =>
  createHash('sha256')
    .update(new X509Certificate(ca).publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64url');

/** Returns the time at which a certificate (PEM) expires (ms since 1970). */
export const readCertificateExpiry = (pem: string): number => Date.parse(new X509Certificate(pem).validTo);
