import { type Clock, succeeds, tryOr } from '@das/kernel';
import { createRandomKey } from '@das/platform/basics';
import { connect, createServer } from 'node:net';

/** The INFO message that a NATS server sends to every new connection. The type contains only the fields that are used here. */
export interface NatsInfo {
  readonly server_name?: string;
  /** Not validated. */
  readonly version?: unknown;
}

/** Maximum time to wait for the INFO message of a server (ms). */
const infoTimeoutMs = 1_000;
const infoBytesMax = 64 * 1024;

/**
 * Returns the INFO message of the NATS server at this address. Returns undefined if no server accepts the connection or replies in time.
 * Returns `{}` if the server is not a NATS server.
 */
export function readNatsInfo(host: string, port: number, clock: Clock): Promise<NatsInfo | undefined> {
  return new Promise((resolve) => {
    const socket = connect({ host, port });
    let text = '';
    const end = (reply?: NatsInfo): void => {
      cancel();
      socket.destroy();
      resolve(reply);
    };
    const cancel = clock.callAfter(infoTimeoutMs, end);
    socket.on('error', () => end());
    socket.on('close', () => end());
    socket.on('data', (data) => {
      text += data.toString();
      if (text.includes('\r\n')) end(parseInfo(text));
      else if (text.length > infoBytesMax) end({});
    });
  });
}

/** Parses the first line that a server has sent. Returns `{}` if the line is not a valid INFO message. */
function parseInfo(text: string): NatsInfo {
  const line = text.slice(0, text.indexOf('\r\n'));
  return tryOr(() => (line.startsWith('INFO ') ? (JSON.parse(line.slice('INFO '.length)) as NatsInfo) : {}), {});
}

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
function listenOnce(requestedPort: number, host: string): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer();
    server.once('error', reject);
    server.listen(requestedPort, host, () => {
      const address = server.address();
      server.close(() => resolve(typeof address === 'object' && address !== null ? address.port : 0));
    });
  });
}
