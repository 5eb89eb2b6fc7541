import { AsyncResource } from 'node:async_hooks';
import { type IncomingMessage, type Server, createServer as createHttpServer } from 'node:http';
import type { Socket } from 'node:net';
import { type Server as TlsServer, createServer } from 'node:tls';
import { streamPath } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { getCaMark } from '@das/platform/basics';

/** A certificate with its private key (PEM). */
export interface TlsIdentity {
  readonly cert: string | Buffer;
  readonly key: string | Buffer;
}

/** A connection that has not completed its handshake in this time is closed (ms). */
const handshakeMs = 10_000;
/** The first byte of a TLS record that contains a handshake (RFC 8446, section 5.1). */
const handshakeType = 22;
/** Position of the record's length, behind the type and two bytes for the version. */
const lengthOffset = 3;
/** The header of a record ends with the two bytes of the length. */
const headerBytes = 5;

const plainText = 'This port uses TLS. Replace http:// by https:// in the address.\n';
const plainReply = `HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: ${plainText.length}\r\nConnection: close\r\n\r\n${plainText}`;

const streamStart = `GET ${streamPath}`;

/** Returns whether the first bytes of a connection contain a whole record of TLS, or the start of a request for a stream. */
const isComplete = (hello: Buffer): boolean =>
  hello[0] === handshakeType
    ? hello.length >= headerBytes && hello.length >= headerBytes + hello.readUInt16BE(lengthOffset)
    : hello.length >= streamStart.length;

/**
 * Puts TLS in front of an HTTP server. Unlike `https.Server`, it reads the first record itself. So it can explain the mistake to a client
 * without TLS, and choose between two certificates for the same name.
 */
export class TlsTerminator {
  readonly #sockets = new Set<Socket>();
  readonly #ofCluster: TlsServer;
  readonly #ofUser: TlsServer | undefined;
  /** A file stream has its own encryption, so it may come without TLS. This server serves nothing else. */
  readonly #ofStreams = createHttpServer(({ socket }) => socket.end(plainReply));
  /** Cancels the time limit of a connection without TLS. */
  readonly #opening = new WeakMap<Socket, Cancel>();
  readonly #servePlain: ((socket: Socket) => void) | undefined;
  #mark = '';

  /**
   * With `own`, only clients that ask for the cluster's CA get its certificate. Call {@link renew} before the server listens.
   * With `acceptsPlain`, the server also gets the connections without TLS.
   */
  constructor(
    server: Server,
    private readonly clock: Pick<Clock, 'callAfter'>,
    own: TlsIdentity | undefined,
    acceptsPlain = false,
  ) {
    const listeners = server.listeners('connection') as ((socket: Socket) => void)[];
    // A handshake completes outside the asynchronous context of the service, which contains its tracer.
    const serve = AsyncResource.bind((socket: Socket) => {
      for (const listener of listeners) listener.call(server, socket);
    });
    this.#servePlain = acceptsPlain ? serve : undefined;
    const create = (identity?: TlsIdentity): TlsServer =>
      createServer({ ...identity, handshakeTimeout: handshakeMs }, serve).on('tlsClientError', (_error, socket) =>
        socket.destroy(),
      );
    this.#ofCluster = create();
    this.#ofUser = own && create(own);
    const upgrade = (request: IncomingMessage, socket: Socket, head: Buffer): void => {
      if (!request.url?.startsWith(streamPath)) return void socket.end(plainReply);
      this.#opening.get(socket)?.();
      server.emit('upgrade', request, socket, head);
    };
    this.#ofStreams.on('upgrade', AsyncResource.bind(upgrade));
    server.removeAllListeners('connection').on('connection', (socket: Socket) => this.#accept(socket));
  }

  /** Uses this certificate of the CA `ca` for new connections. Open connections continue. */
  renew(identity: TlsIdentity, ca: string): void {
    this.#ofCluster.setSecureContext(identity);
    this.#mark = getCaMark(ca);
  }

  /** Closes all connections, also those that the HTTP server does not know yet. */
  closeConnections(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #accept(socket: Socket): void {
    const close = (): void => void socket.destroy();
    const cancel = this.clock.callAfter(handshakeMs, close);
    this.#sockets.add(socket);
    socket.on('error', close).once('end', close);
    socket.once('close', () => (cancel(), this.#sockets.delete(socket)));
    let hello = Buffer.alloc(0);
    const read = (chunk: Buffer): void => {
      hello = Buffer.concat([hello, chunk]);
      const isTls = hello[0] === handshakeType;
      if (!isTls && this.#servePlain) {
        cancel();
        socket.off('data', read).off('end', close).pause().unshift(hello);
        this.#servePlain(socket);
        return void socket.resume();
      }
      if (!isTls && !streamStart.startsWith(hello.toString('latin1', 0, streamStart.length)))
        return void socket.off('data', read).end(plainReply);
      if (!isComplete(hello)) return;
      socket.off('data', read).off('end', close).pause().unshift(hello);
      if (isTls) cancel();
      else this.#opening.set(socket, cancel);
      const chosen = hello.includes(this.#mark) ? undefined : this.#ofUser;
      (isTls ? (chosen ?? this.#ofCluster) : this.#ofStreams).emit('connection', socket);
      if (!isTls) socket.resume();
    };
    socket.on('data', read);
  }
}
