import { X509Certificate, createHash } from 'node:crypto';

/**
 * Returns the pin of a CA: the SHA-256 of its public key in base64url. This module has its own entry point (`@das/authority/pin`), so that
 * clients do not load the libraries that issue certificates.
 * @throws Error if the text is not a certificate in the format PEM.
 */
export const computePin = (caPem: string): string =>
  createHash('sha256')
    .update(new X509Certificate(caPem).publicKey.export({ type: 'spki', format: 'der' }))
    .digest('base64url');
