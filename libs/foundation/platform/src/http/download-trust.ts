import { readFile, readdir } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import type { Env } from '../config.js';

/** The certificate stores of Debian, Red Hat, SUSE and Alpine. */
const systemFiles = [
  '/etc/ssl/certs/ca-certificates.crt',
  '/etc/pki/tls/certs/ca-bundle.crt',
  '/etc/ssl/ca-bundle.pem',
  '/etc/ssl/cert.pem',
];
const certificatePattern = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g;
/** OpenSSL uses only the files of a folder that `openssl rehash` has named. */
const hashedNamePattern = /^[\da-f]{8}\.\d+$/;

export interface DownloadTrust {
  /** The certificates of the authorities, each in PEM format. */
  readonly certificates: readonly string[];
  /** The reasons why a variable has had no effect. They can explain a failed download, but are no reason to prevent one. */
  readonly problems: readonly string[];
}

/**
 * Returns the authorities that a download trusts: the authorities of Node.js, of the system, and of the usual environment variables. Node.js alone
 * ignores the system's store, which has the certificate of a company's proxy.
 */
export async function readDownloadTrust(env: Env): Promise<DownloadTrust> {
  const problems: string[] = [];
  const readVariable = async (name: string, read: (value: string) => Promise<string[]>): Promise<string[]> => {
    const value = env[name];
    if (!value) return [];
    try {
      const found = await read(value);
      if (found.length === 0) problems.push(`${name} has no certificate in PEM format`);
      return found;
    } catch (thrown) {
      problems.push(`${name} cannot be read: ${getErrorMessage(thrown)}`);
      return [];
    }
  };
  const found = await Promise.all([
    ...systemFiles.map((file) => readCertificates(file).catch(() => [])),
    readVariable('SSL_CERT_FILE', readCertificates),
    readVariable('SSL_CERT_DIR', readFolders),
    readVariable('NODE_EXTRA_CA_CERTS', readCertificates),
  ]);
  // Loaded late, because most commands need no TLS.
  const { rootCertificates } = process.getBuiltinModule('node:tls');
  return { certificates: [...new Set([...rootCertificates, ...found.flat()])], problems };
}

const readCertificates = async (file: string): Promise<string[]> =>
  (await readFile(file, 'utf8')).match(certificatePattern) ?? [];

/** Like OpenSSL, skips a missing folder and a broken link. */
async function readFolders(folders: string): Promise<string[]> {
  const found: string[] = [];
  for (const folder of folders.split(delimiter)) {
    const names = await readdir(folder).catch(() => []);
    for (const name of names.filter((one) => hashedNamePattern.test(one)))
      found.push(...(await readCertificates(join(folder, name)).catch(() => [])));
  }
  return found;
}
