import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { succeeds } from '@das/kernel';
import { createRandomKey } from '@das/platform/basics';

/**
 * The range from which ports for servers are chosen. The system does not use these ports for outgoing connections. So the port of a server
 * is probably still free when the server restarts.
 */
const stablePorts = { first: 20_000, count: 12_000 } as const;
const stablePortTries = 20;

/** Returns a port that is free now, and probably also after a restart. */
export async function findStablePort(host = '127.0.0.1'): Promise<number> {
  for (let tries = 0; tries < stablePortTries; tries += 1) {
    const port = stablePorts.first + (Buffer.from(createRandomKey(4)).readUInt32BE() % stablePorts.count);
    if (await isPortFree(port, host)) return port;
  }
  return freePort(host);
}

/** Resolves to true if a server can listen on this port now. */
export const isPortFree = (port: number, host = '127.0.0.1'): Promise<boolean> => succeeds(listenOnce(port, host));

/** Returns a port that is free at the moment. */
export const freePort = (host = '127.0.0.1'): Promise<number> => listenOnce(0, host);

/** Listens on a port for a moment and returns its number. @throws the system's error if the port cannot be used. */
export async function listenOnce(requestedPort: number, host: string): Promise<number> {
  const server = createServer();
  await once(server.listen(requestedPort, host), 'listening');
  const { port } = server.address() as AddressInfo;
  await once(server.close(), 'close');
  return port;
}
