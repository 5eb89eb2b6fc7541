import { X509Certificate, createPrivateKey } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { getErrorMessage, parseTime } from '@das/kernel';
import { ConfigError } from '@das/platform';
import type { ApiSettings } from '../shared/config.js';

type OwnPaths = Pick<ApiSettings, 'DAS_TLS_CERT' | 'DAS_TLS_KEY'>;

const renewHint = 'create a new one as docs/guides/integrate/grpc.md shows';

/**
 * Reads and checks the user's own certificate at the time `now` (ms since 1970). Returns undefined if there is none. With a wrong file, a
 * server would start, and its clients would see only a failed handshake.
 * @throws ConfigError with the setting, the cause and the next step.
 */
export function readOwnIdentity(paths: OwnPaths, now: number): Record<'cert' | 'key', Buffer> | undefined {
  const { DAS_TLS_CERT: certPath, DAS_TLS_KEY: keyPath } = paths;
  if (certPath === undefined && keyPath === undefined) return undefined;
  if (certPath === undefined || keyPath === undefined) {
    const variable = certPath === undefined ? 'DAS_TLS_CERT' : 'DAS_TLS_KEY';
    throw new ConfigError([{ variable, message: 'is missing; set both DAS_TLS_CERT and DAS_TLS_KEY, or neither' }]);
  }
  const checkCert = <T>(act: () => T): T => check('DAS_TLS_CERT', certPath, act);
  const cert = checkCert(() => read(certPath));
  const key = check('DAS_TLS_KEY', keyPath, () => read(keyPath));
  const own = checkCert(() => findValid(parseCertificates(cert).slice(0, 1), now));
  check('DAS_TLS_KEY', keyPath, () => checkKey(key, own, certPath));
  checkCert(() => explain(() => createSecureContext({ cert, key }), 'is refused by TLS', renewHint));
  return { cert, key };
}

/** Reads and checks the file of DAS_TLS_CA, like {@link readOwnIdentity}. */
export function readClientCa(path: string, now: number): Buffer {
  return check('DAS_TLS_CA', path, () => {
    const ca = read(path);
    findValid(listAuthorities(ca), now);
    return ca;
  });
}

function check<T>(variable: string, path: string, act: () => T): T {
  try {
    return act();
  } catch (error) {
    throw new ConfigError([{ variable, message: `${path} ${getErrorMessage(error)}` }]);
  }
}

function explain<T>(act: () => T, problem: string, hint: string): T {
  try {
    return act();
  } catch (cause) {
    throw new Error(`${problem} (${getErrorMessage(cause)}); ${hint}`, { cause });
  }
}

const read = (path: string): Buffer =>
  explain(
    () => readFileSync(path),
    'cannot be read',
    'correct the path, or create the file as docs/guides/integrate/grpc.md shows',
  );

function parseCertificates(file: Buffer): X509Certificate[] {
  const blocks = file.toString().match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  if (blocks === null) throw new Error('contains no certificate; name a PEM file with the line BEGIN CERTIFICATE');
  return explain(() => blocks.map((block) => new X509Certificate(block)), 'is damaged', renewHint);
}

function listAuthorities(file: Buffer): X509Certificate[] {
  const authorities = parseCertificates(file).filter(({ ca }) => ca);
  if (authorities.length > 0) return authorities;
  throw new Error('is not the certificate of an authority; name the one that signed the certificates of the clients');
}

/** Returns the first certificate that is valid at `now`. The list must not be empty. */
function findValid(certificates: readonly X509Certificate[], now: number): X509Certificate {
  const valid = certificates.find(({ validFrom, validTo }) => parseTime(validFrom) <= now && now <= parseTime(validTo));
  if (valid !== undefined) return valid;
  const { validFrom, validTo } = certificates[0] as X509Certificate;
  if (now > parseTime(validTo)) throw new Error(`expired on ${validTo}; ${renewHint}`);
  throw new Error(`is not valid before ${validFrom}; correct the clock of this machine, or ${renewHint}`);
}

function checkKey(file: Buffer, certificate: X509Certificate, certificatePath: string): void {
  const key = explain(() => createPrivateKey(file), 'is no usable private key', 'name a PEM key without a passphrase');
  if (!certificate.checkPrivateKey(key))
    throw new Error(`is not the key of the certificate ${certificatePath}; name the key that was created with it`);
}
