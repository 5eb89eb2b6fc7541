import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type SecureContext, createSecureContext } from 'node:tls';
import { getErrorMessage } from '@das/kernel';
import { type Env, StartError, readDownloadTrust } from '@das/platform/basics';
import { type Dispatcher, EnvHttpProxyAgent, interceptors, request } from 'undici';
import { type Archive, getFileName, listAddresses } from './core/pins.js';

/** A server that sends nothing for this time has failed (ms). */
const silenceMsMax = 60_000;
const redirectionsMax = 5;

/** No address has delivered an archive. */
export class DownloadError extends Error {}

export interface Transfer {
  readonly env: Env;
  readonly signal?: AbortSignal | undefined;
  /** Receives the number of bytes of this archive that have arrived. */
  readonly onBytes: (bytes: number) => void;
}

const isIntact = (content: Uint8Array, { sha256 }: Archive): boolean =>
  createHash('sha256').update(content).digest('hex') === sha256;

/**
 * Returns an archive that a person has put into `folder`, or undefined if it is not there.
 * @throws StartError if the file has another checksum.
 */
export async function readPredownloaded(archive: Archive, folder: string): Promise<Buffer | undefined> {
  const file = join(folder, getFileName(archive));
  const content = await readFile(file).catch(() => undefined);
  if (content === undefined || isIntact(content, archive)) return content;
  throw new StartError(`${file} has the wrong checksum`, { hint: 'delete the file, and repeat your command' });
}

let lastTrust: { readonly text: string; readonly context: SecureContext } | undefined;

/** Reuses the last context if it is the same, because an installation has dozens of archives, and each would parse all certificates. */
function getSecureContext(certificates: readonly string[]): SecureContext {
  const text = certificates.join('\n');
  if (lastTrust?.text !== text) lastTrust = { text, context: createSecureContext({ ca: [...certificates] }) };
  return lastTrust.context;
}

/** The variables come from the caller, and not from this process. */
function createAgent(env: Env, secureContext: SecureContext): Dispatcher {
  const read = (name: string): string => env[name] || env[name.toUpperCase()] || '';
  const readProxy = (name: string): string => read(name).replace(/^(?!\w+:\/\/|$)/, 'http://');
  return new EnvHttpProxyAgent({
    httpProxy: readProxy('http_proxy'),
    httpsProxy: readProxy('https_proxy'),
    noProxy: read('no_proxy'),
    // These apply to a direct connection, to a server behind a proxy, and to a proxy that has TLS itself.
    connect: { secureContext },
    requestTls: { secureContext },
    proxyTls: { secureContext },
    // Many proxies allow a tunnel only to port 443.
    proxyTunnel: false,
    headersTimeout: silenceMsMax,
    bodyTimeout: silenceMsMax,
  });
}

async function fetchChecked(
  url: string,
  archive: Archive,
  { env, signal, onBytes }: Transfer,
  trust: SecureContext,
): Promise<Buffer> {
  const agent = createAgent(env, trust);
  try {
    const dispatcher = agent.compose(interceptors.redirect({ maxRedirections: redirectionsMax }));
    const { statusCode, body } = await request(url, { dispatcher, signal });
    body.on('error', () => undefined);
    if (statusCode !== 200) throw new Error(`HTTP status ${statusCode}`);
    const content = Buffer.alloc(archive.bytes);
    let bytes = 0;
    for await (const chunk of body as AsyncIterable<Buffer>) {
      if (bytes + chunk.length > archive.bytes) throw new Error('the file is too large');
      bytes += chunk.copy(content, bytes);
      onBytes(bytes);
    }
    if (!isIntact(content, archive)) throw new Error('the file has the wrong checksum');
    return content;
  } finally {
    await agent.destroy();
  }
}

/**
 * Downloads an archive into memory, and checks its checksum.
 * @throws DownloadError with the failure of each address; the reason of the signal.
 */
export async function download(archive: Archive, transfer: Transfer): Promise<Buffer> {
  const failures: string[] = [];
  const { certificates, problems } = await readDownloadTrust(transfer.env);
  const trust = getSecureContext(certificates);
  for (const url of listAddresses(archive, transfer.env)) {
    try {
      return await fetchChecked(url, archive, transfer, trust);
    } catch (thrown) {
      transfer.signal?.throwIfAborted();
      // The address of a mirror may contain a password.
      failures.push(`${url.replace(/\/\/[^/]*@/, '//')}: ${getErrorMessage(thrown)}`);
    }
  }
  throw new DownloadError([...failures, ...problems].join('; '));
}
