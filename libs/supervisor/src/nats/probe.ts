import type { Clock } from '@das/kernel';
import { createId, createRandomKey } from '@das/platform/basics';
import { connect, createServer } from 'node:net';

/** The INFO message that a NATS server sends to every new connection. The type contains only the fields that are used here. */
export interface NatsInfo {
  readonly server_name?: string;
  /** The addresses of all servers of its cluster. Not validated. */
  readonly connect_urls?: unknown;
}

/** Maximum time to wait for the INFO message of a server (ms). */
const infoTimeoutMs = 1_000;
/** Maximum time to wait for a reply from JetStream (ms). A slow disk can delay the reply. */
const jetStreamReplyMaxMs = 5_000;
const infoBytesMax = 64 * 1024;

/**
 * Returns the INFO message of the NATS server at this address. Returns undefined if no server accepts the connection or replies in time.
 * Returns `{}` if the server is not a NATS server.
 */
export const readNatsInfo = (host: string, port: number, clock: Clock): Promise<NatsInfo | undefined> =>
  readReply({ host, port }, clock, infoTimeoutMs, (text) => {
    if (text.includes('\r\n')) return parseInfo(text);
    return text.length > infoBytesMax ? {} : undefined;
  });

/**
 * Connects to a server and sends `request`. Resolves to the first value that `parse` finds in the received text. Resolves to undefined if
 * the connection fails or the time is over.
 */
function readReply<T>(
  address: { readonly host: string; readonly port: number },
  clock: Clock,
  maxMs: number,
  parse: (text: string) => T | undefined,
  request = '',
): Promise<T | undefined> {
  return new Promise((resolve) => {
    const socket = connect(address);
    let text = '';
    const end = (reply?: T): void => {
      cancel();
      socket.destroy();
      resolve(reply);
    };
    const cancel = clock.callAfter(maxMs, end);
    socket.on('error', () => end());
    socket.on('close', () => end());
    socket.on('data', (data) => {
      text += data.toString();
      const reply = parse(text);
      if (reply !== undefined) end(reply);
    });
    socket.write(request);
  });
}

/** Parses the first line that a server has sent. Returns `{}` if the line is not a valid INFO message. */
function parseInfo(text: string): NatsInfo {
  const line = text.slice(0, text.indexOf('\r\n'));
  try {
    return line.startsWith('INFO ') ? (JSON.parse(line.slice('INFO '.length)) as NatsInfo) : {};
  } catch {
    return {};
  }
}

/** Resolves to true if the JetStream API of a server replies. A server without JetStream does not reply. */
export async function hasJetStream(url: string, token: string, clock: Clock): Promise<boolean> {
  const { hostname, port } = new URL(url);
  const address = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) };
  const options = { verbose: false, pedantic: false, auth_token: token, headers: true, no_responders: true };
  const inbox = `_INBOX.${createId()}`;
  const request = `CONNECT ${JSON.stringify(options)}\r\nSUB ${inbox} 1\r\nPUB $JS.API.INFO ${inbox} 0\r\n\r\n`;
  // MSG is the reply. HMSG is a status message, which means that no service is subscribed to the subject.
  const parse = (text: string): string | undefined => /^(?:MSG|HMSG|-ERR)(?= )/m.exec(text)?.[0];
  return (await readReply(address, clock, jetStreamReplyMaxMs, parse, request)) === 'MSG';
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
export const isPortFree = (port: number, host = '127.0.0.1'): Promise<boolean> =>
  listenOnce(port, host).then(
    () => true,
    () => false,
  );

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
