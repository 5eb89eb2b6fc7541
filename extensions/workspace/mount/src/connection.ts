import { createInterface } from 'node:readline';
import type { Duplex } from 'node:stream';
import { tryOr } from '@das/kernel';
import { WorkerFilesLostError } from './ports.js';
import type { Notice, Reply, Request, Start } from './messages.js';

/** The socket to the daemon or to the init of a mount, with one JSON message in each line. */
export class Connection {
  /** Resolves when the socket is closed and all its messages are delivered. */
  readonly closed: Promise<void>;
  readonly #waiting = new Map<number, (reply: Reply | undefined) => void>();
  #requests = 0;

  constructor(
    private readonly socket: Duplex,
    onNotice: (notice: Notice) => void,
  ) {
    // An error means that the process has exited, which `closed` reports.
    socket.on('error', () => undefined);
    const lines = createInterface({ input: socket }).on('error', () => undefined);
    lines.on('line', (line) => {
      // The process may be killed while it writes a line.
      const message = tryOr(() => JSON.parse(line) as Reply | Notice, undefined);
      if (message === undefined) return;
      if ('reply' in message) this.#waiting.get(message.reply)?.(message);
      else onNotice(message);
    });
    this.closed = new Promise((resolve) => (socket.closed ? resolve() : socket.once('close', () => resolve())));
    void this.closed.then(() => this.#waiting.forEach((settle) => settle(undefined)));
  }

  send(message: Reply | Start | (Request & { readonly id: number })): void {
    if (this.socket.writable) this.socket.write(`${JSON.stringify(message)}\n`);
  }

  /** @throws WorkerFilesLostError; Error with the text of the reply. */
  async request(request: Request): Promise<unknown> {
    if (!this.socket.writable) throw new WorkerFilesLostError();
    const id = (this.#requests += 1);
    this.send({ id, ...request });
    const reply = await new Promise<Reply | undefined>((resolve) => this.#waiting.set(id, resolve));
    this.#waiting.delete(id);
    if (reply === undefined) throw new WorkerFilesLostError();
    if (reply.error !== undefined) throw new Error(reply.error);
    return reply.value;
  }

  /** Makes the process exit. */
  end(): void {
    this.socket.end();
  }
}
