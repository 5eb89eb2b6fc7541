import { createHash } from 'node:crypto';

/**
 * Returns the name of a protocol (ALPN) with which a client says which CA it trusts. A node that has a certificate of the user then presents
 * the certificate of the cluster's CA instead. Other servers ignore the name. `trust.py` of the Python client computes it too.
 */
export const getCaMark = (ca: string): string =>
  `das-ca-${createHash('sha256').update(ca.replaceAll(/\s/g, '')).digest('hex').slice(0, 32)}`;
