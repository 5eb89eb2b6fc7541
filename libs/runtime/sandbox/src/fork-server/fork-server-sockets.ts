import { chmodSync, closeSync, openSync, rmSync } from 'node:fs';
import { type Server, type Socket, createServer } from 'node:net';
import { join } from 'node:path';
import { toDescriptorPath } from '@das/kernel';
import { socketPrefix } from '../launch/scratch.js';

/**
 * Length of the first field of each connection (characters). The field contains the worker's ID, padded with blanks. One letter follows,
 * which identifies the stream.
 */
const idChars = 32;
const helloBytes = idChars + 1;

/** The channel, the output and the errors of a worker. A mount also connects its daemon and its init. */
const streamKinds = ['c', 'o', 'e', 'd', 'i'] as const;
export type StreamKind = (typeof streamKinds)[number];
export type StreamCallback = (id: string, kind: StreamKind, socket: Socket) => void;

/** The socket to which forked workers connect their streams. Only the executor's user can access it. */
export class ForkServerSockets {
  readonly #server: Server;
  readonly #folder: number;
  /** Connections that have not yet sent the ID of their worker. */
  readonly #unidentified = new Set<Socket>();
  /** Receives each connection after it has sent the ID of its worker. */
  onCall: StreamCallback = (_id, _kind, socket) => void socket.destroy();
  /** The name of the socket, relative to the fork server's working folder. */
  readonly name: string;

  private constructor(
    private readonly root: string,
    mark: string,
  ) {
    this.name = `${socketPrefix}${mark}`;
    this.#folder = openSync(root, 'r');
    this.#server = createServer((socket) => this.#onConnection(socket));
  }

  /** Creates the socket and listens. @throws the system's error. After an error, no socket is left open. */
  static async listen(root: string, mark: string): Promise<ForkServerSockets> {
    const sockets = new ForkServerSockets(root, mark);
    try {
      await sockets.#listen();
      return sockets;
    } catch (error) {
      sockets.close();
      throw error;
    }
  }

  /** Stops listening. Connections that were passed to `onCall` stay open. */
  close(): void {
    const { listening } = this.#server;
    this.#server.close();
    for (const socket of this.#unidentified) socket.destroy();
    this.#unidentified.clear();
    if (listening) rmSync(join(this.root, this.name), { force: true });
    closeSync(this.#folder);
  }

  async #listen(): Promise<void> {
    // Names the folder by its handle, because the path of a socket must not be longer than 107 bytes.
    const path = `${toDescriptorPath(this.#folder)}/${this.name}`;
    await new Promise<void>((resolve, reject) => {
      // This handler is never removed, so later errors of the server are ignored. The caller that waits for a connection then reports a
      // timeout.
      this.#server.on('error', reject);
      this.#server.listen({ path, readableAll: false, writableAll: false }, resolve);
    });
    chmodSync(path, 0o600);
  }

  #onConnection(socket: Socket): void {
    this.#unidentified.add(socket);
    socket.on('error', () => undefined);
    socket.once('close', () => this.#unidentified.delete(socket));
    const readHello = (): void => {
      const hello = socket.read(helloBytes) as Buffer | null;
      if (hello === null) return;
      socket.off('readable', readHello);
      this.#unidentified.delete(socket);
      const text = hello.toString('latin1');
      const kind = streamKinds.find((known) => known === text.slice(idChars));
      if (kind === undefined) socket.destroy();
      else this.onCall(text.slice(0, idChars).trimEnd(), kind, socket);
    };
    socket.on('readable', readHello);
  }
}
