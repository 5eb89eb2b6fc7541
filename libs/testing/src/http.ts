import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { type RequestListener, type Server, createServer } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { createTestFolder } from './folder.js';
import { afterFile } from './run.js';

const servers: Server[] = [];

/** Starts an HTTP server on a free port of this machine, and returns its URL. The server is closed after the current file. */
export async function startTestServer(listener: RequestListener): Promise<string> {
  return `http://${await listen(createServer(listener))}`;
}

/** Like {@link startTestServer}, with a certificate from a new authority. `caFile` has the certificate of that authority. */
export async function startTlsTestServer(
  listener?: RequestListener,
): Promise<{ url: string; caFile: string; server: Server }> {
  const folder = createTestFolder();
  const create = (name: string, words: string): Buffer => {
    const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -keyout ${name}.key -out ${name}.crt ${words}`;
    execFileSync('openssl', request.split(' '), { cwd: folder, stdio: 'pipe' });
    return readFileSync(join(folder, `${name}.crt`));
  };
  // Authorities with the same name would hide each other.
  const ca = create('ca', `-subj /CN=authority-${servers.length} -addext keyUsage=keyCertSign`);
  const leaf = create(
    'server',
    '-subj /CN=server -addext subjectAltName=IP:127.0.0.1,DNS:localhost -addext basicConstraints=CA:FALSE -CA ca.crt -CAkey ca.key',
  );
  const identity = { cert: Buffer.concat([leaf, ca]), key: readFileSync(join(folder, 'server.key')) };
  const server = createTlsServer(identity, listener);
  return { url: `https://${await listen(server)}`, caFile: join(folder, 'ca.crt'), server };
}

/** Returns the address and the port. */
async function listen(server: Server): Promise<string> {
  servers.push(server);
  afterFile(closeTestServers);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Closes all servers and their connections. */
export function closeTestServers(): void {
  for (const server of servers.splice(0)) {
    server.closeAllConnections();
    server.close();
  }
}
