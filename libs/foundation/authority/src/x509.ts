// The only file that uses the certificate library. All keys are ECDSA P-256, and all texts are PEM.
// oxlint-disable-next-line no-restricted-imports -- `webcrypto` only converts keys here.
import { createPrivateKey, createPublicKey, generateKeyPairSync, webcrypto } from 'node:crypto';
import { isIP } from 'node:net';
import { toDate } from '@das/kernel';
import { createRefusal } from './names.js';
import type { Pkcs10CertificateRequest, X509Certificate } from './x509-library.js';

/** A private key and its certificate. */
export interface Identity {
  readonly key: string;
  readonly certificate: string;
}

/** The content of a certificate. It serves either a server or a client, never both. */
export interface CertificateContent {
  /** A peer is both a server and a client. */
  readonly usage: 'server' | 'client' | 'peer';
  readonly commonName: string;
  /** Host names and addresses of a server. */
  readonly hosts: readonly string[];
  readonly publicKey: string;
  /** Times in ms since 1970. */
  readonly now: number;
  readonly expiresAt: number;
}

const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' };
/** Certificates are valid before they are issued, because clocks differ (ms). */
const backdateMs = 3_600_000;
const caLifetimeMs = 3_653 * 86_400_000;

/** The library is large, and most starts create no certificate. */
const loadLibrary = () => import('./x509-library.js');

export const createPrivateKeyPem = (): string =>
  generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();

export const toPublicKey = (key: string): string =>
  createPublicKey(key).export({ type: 'spki', format: 'pem' }).toString();

async function importKeys(key: string) {
  const pkcs8 = createPrivateKey(key).export({ type: 'pkcs8', format: 'der' });
  const spki = createPublicKey(key).export({ type: 'spki', format: 'der' });
  return {
    privateKey: await webcrypto.subtle.importKey('pkcs8', pkcs8, algorithm, false, ['sign']),
    publicKey: await webcrypto.subtle.importKey('spki', spki, algorithm, true, ['verify']),
  };
}

/** Creates a CA for 10 years. It cannot have intermediate CAs. */
export async function createCa(commonName: string, now: number): Promise<Identity> {
  const x509 = await loadLibrary();
  const key = createPrivateKeyPem();
  const keys = await importKeys(key);
  const certificate = await x509.X509CertificateGenerator.createSelfSigned({
    name: [{ CN: [commonName] }],
    keys,
    signingAlgorithm: algorithm,
    notBefore: toDate(now - backdateMs),
    notAfter: toDate(now + caLifetimeMs),
    extensions: [
      new x509.BasicConstraintsExtension(true, 0, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign, true),
      await x509.SubjectKeyIdentifierExtension.create(keys.publicKey),
    ],
  });
  return { key, certificate: `${certificate.toString()}\n` };
}

/** Signs a certificate. It expires with the CA at the latest. */
export async function signCertificate(ca: Identity, content: CertificateContent): Promise<string> {
  const x509 = await loadLibrary();
  const { serverAuth, clientAuth } = x509.ExtendedKeyUsage;
  const usages = { server: [serverAuth], client: [clientAuth], peer: [serverAuth, clientAuth] };
  const issuer = new x509.X509Certificate(ca.certificate);
  const publicKey = new x509.PublicKey(content.publicKey);
  const names = content.hosts.map((value) => ({ type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const), value }));
  const certificate = await x509.X509CertificateGenerator.create({
    subject: [{ CN: [content.commonName] }],
    issuer: issuer.subjectName,
    publicKey,
    signingKey: (await importKeys(ca.key)).privateKey,
    signingAlgorithm: algorithm,
    notBefore: toDate(content.now - backdateMs),
    notAfter: toDate(Math.min(content.expiresAt, issuer.notAfter.getTime())),
    extensions: [
      new x509.BasicConstraintsExtension(false, undefined, true),
      new x509.KeyUsagesExtension(x509.KeyUsageFlags.digitalSignature, true),
      new x509.ExtendedKeyUsageExtension(usages[content.usage]),
      await x509.SubjectKeyIdentifierExtension.create(publicKey),
      await x509.AuthorityKeyIdentifierExtension.create(issuer.publicKey),
      ...(names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : []),
    ],
  });
  return `${certificate.toString()}\n`;
}

/** Creates a certificate request, which proves that the sender has the private key. */
export async function createRequest(key: string, commonName: string, hosts: readonly string[]): Promise<string> {
  const x509 = await loadLibrary();
  const names = hosts.map((value) => ({ type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const), value }));
  const request = await x509.Pkcs10CertificateRequestGenerator.create({
    name: [{ CN: [commonName] }],
    keys: await importKeys(key),
    signingAlgorithm: algorithm,
    extensions: names.length > 0 ? [new x509.SubjectAlternativeNameExtension(names)] : [],
  });
  return request.toString();
}

type Subject = Pick<CertificateContent, 'publicKey' | 'hosts'>;

async function toSubject({ publicKey, extensions }: X509Certificate | Pkcs10CertificateRequest): Promise<Subject> {
  const x509 = await loadLibrary();
  const names = extensions.find((extension) => extension instanceof x509.SubjectAlternativeNameExtension)?.names;
  return { publicKey: publicKey.toString(), hosts: names?.items.map(({ value }) => value) ?? [] };
}

/** Returns the key and the hosts of a certificate request, and ignores all else that it asks for. @throws Fault if it is invalid. */
export async function readRequest(pem: string): Promise<Subject> {
  const x509 = await loadLibrary();
  try {
    const request = new x509.Pkcs10CertificateRequest(pem);
    const subject = await toSubject(request);
    const curve = createPublicKey(subject.publicKey).asymmetricKeyDetails?.namedCurve;
    if (curve === 'prime256v1' && (await request.verify())) return subject;
  } catch {
    // The refusal below also covers a text that cannot be parsed.
  }
  throw createRefusal(
    'the certificate request must be PKCS #10 in the format PEM, signed with its key of the curve P-256',
  );
}

/** Returns the content of a server certificate, even if it has expired. Returns undefined unless this CA has issued it to this name. */
export async function readOwnCertificate(ca: Identity, pem: string, commonName: string): Promise<Subject | undefined> {
  const x509 = await loadLibrary();
  const { serverAuth } = x509.ExtendedKeyUsage;
  try {
    const certificate = new x509.X509Certificate(pem);
    const { publicKey } = new x509.X509Certificate(ca.certificate);
    const isServer = certificate.getExtension(x509.ExtendedKeyUsageExtension)?.usages.includes(serverAuth);
    const isOwn = certificate.subjectName.getField('CN')[0] === commonName;
    const isSigned = await certificate.verify({ publicKey, signatureOnly: true });
    return isServer && isOwn && isSigned ? await toSubject(certificate) : undefined;
  } catch {
    return undefined;
  }
}
