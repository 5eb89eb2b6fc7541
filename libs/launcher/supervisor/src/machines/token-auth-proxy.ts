import { createHash, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, type Socket, connect, createServer } from 'node:net';
import type { Authority } from '@das/authority';
import { type Clock, formatAddress, getErrorMessage, tryOr } from '@das/kernel';
import { StartError } from '@das/platform/basics';
import { forward } from '@das/relay';
import { z } from 'zod';

/** Time in which a client must send its token (ms). */
const loginMs = 10_000;
/** Maximum size of the first line of a client. NATS has the same limit (bytes). */
const lineBytesMax = 4_096;
/** Each client needs two file descriptors of the supervisor. */
const clientsMax = 1_024;

const fieldsSchema = z.record(z.string(), z.unknown());
type Fields = z.infer<typeof fieldsSchema>;

interface Options {
  readonly host: string;
  /** The port of the NATS server, which must accept connections without TLS. */
  readonly brokerPort: number;
  readonly token: string;
  readonly authority: Authority;
  readonly clock: Clock;
}

const hash = (text: string): Buffer => createHash('sha256').update(text).digest();

/**
 * Lets NATS clients sign in with the token of a loopback cluster. A server with accounts accepts no token. So this port checks the token,
 * signs in with a credential that has all rights, and then only copies bytes. The credential never leaves this process.
 * The server itself checks a client that has its own credential, so such a client can use the same address.
 */
export class TokenAuthProxy {
  port = 0;
  readonly #server = createServer((client) => void this.#serve(client));
  readonly #clients = new Set<Socket>();
  #signer: Promise<(nonce: string) => Fields> | undefined;

  constructor(private readonly options: Options) {}

  get url(): string {
    return `nats://${formatAddress(this.options.host, this.port)}`;
  }

  /** @throws StartError if the port cannot be used. */
  async listen(port: number): Promise<void> {
    this.#server.maxConnections = clientsMax;
    await once(this.#server.listen(port, this.options.host), 'listening').catch((thrown: NodeJS.ErrnoException) => {
      const reason = thrown.code === 'EADDRINUSE' ? 'is in use' : `cannot be used: ${getErrorMessage(thrown)}`;
      throw new StartError(`port ${port} ${reason}`, { hint: 'choose another port' });
    });
    // A connection that cannot be accepted must not end the supervisor.
    this.#server.on('error', () => undefined);
    this.port = (this.#server.address() as AddressInfo).port;
  }

  /** Closes the port and all connections. */
  close(): void {
    this.#server.close();
    for (const client of this.#clients) client.destroy();
  }

  async #serve(client: Socket): Promise<void> {
    const { host, brokerPort, clock } = this.options;
    const broker = connect({ host, port: brokerPort });
    const close = (): void => void [client.destroy(), broker.destroy()];
    const cancel = clock.callAfter(loginMs, close);
    this.#clients.add(client.once('close', () => this.#clients.delete(client)));
    for (const socket of [client, broker]) socket.on('error', close).once('close', close);
    const isAccepted = await this.#signIn(client, broker).catch(() => false);
    cancel();
    if (client.destroyed) return;
    for (const socket of [client, broker]) socket.off('close', close);
    if (!isAccepted) return void client.end("-ERR 'Authorization Violation'\r\n", close);
    forward(client, broker);
    forward(broker, client);
  }

  async #signIn(client: Socket, broker: Socket): Promise<boolean> {
    // A client that is offered TLS would refuse the certificate.
    const { tls_available: _, ...info } = await readOperation(broker, 'INFO');
    client.write(`INFO ${JSON.stringify({ ...info, port: this.port })}\r\n`);
    const { auth_token: token, ...login } = await readOperation(client, 'CONNECT');
    const proof =
      token === undefined && typeof login['jwt'] === 'string' ? {} : await this.#prove(token, String(info['nonce']));
    if (proof !== undefined) broker.write(`CONNECT ${JSON.stringify({ ...login, ...proof })}\r\n`);
    return proof !== undefined;
  }

  /** Returns the fields that replace the token, or undefined if the token is wrong. */
  async #prove(token: unknown, nonce: string): Promise<Fields | undefined> {
    if (typeof token !== 'string' || !timingSafeEqual(hash(token), hash(this.options.token))) return undefined;
    const sign = await (this.#signer ??= createSigner(this.options.authority));
    return sign(nonce);
  }
}

async function createSigner(authority: Authority): Promise<(nonce: string) => Fields> {
  const { createNatsKeys, signText, signTokenUser } = await import('@das/authority');
  const { natsKey, natsSeed } = createNatsKeys();
  const jwt = await signTokenUser(authority, natsKey);
  return (nonce) => ({ jwt, sig: signText(natsSeed, nonce) });
}

/** Reads the line `NAME {…}`, and leaves the bytes after it in the paused socket. Rejects after another line, or if the socket closes. */
function readOperation(socket: Socket, name: string): Promise<Fields> {
  return new Promise((resolve, reject) => {
    const fail = (): void => reject(new Error(`expected ${name}`));
    let bytes = Buffer.alloc(0);
    const read = (chunk: Buffer): void => {
      bytes = Buffer.concat([bytes, chunk]);
      const end = bytes.subarray(0, lineBytesMax).indexOf('\n');
      if (end < 0 && bytes.length < lineBytesMax) return;
      socket
        .off('data', read)
        .off('close', fail)
        .pause()
        .unshift(bytes.subarray(end + 1));
      const line = bytes.toString('utf8', 0, Math.max(0, end));
      const fields = tryOr(() => fieldsSchema.parse(JSON.parse(line.slice(name.length))), undefined);
      if (fields && line.toUpperCase().startsWith(name)) resolve(fields);
      else fail();
    };
    socket.on('data', read).once('close', fail);
  });
}
