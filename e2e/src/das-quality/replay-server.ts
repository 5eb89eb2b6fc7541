import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import { isDeepStrictEqual, promisify } from 'node:util';
import { type WebSocket, WebSocketServer } from 'ws';
import type { RecordedRequest, RecordedStream } from '../../../examples/das-server/src/testing/recordings.js';

/** A stream that can end with a fault instead of its recorded close. */
export type Stream = RecordedStream & { readonly fault?: 'drop' | 'silence' };
export type Step = RecordedRequest | Stream;

/**
 * Plays the server of a recording. A request gets the first unused step that has the same path and body. If all of these are used, it
 * gets the last one again, so a failure lasts through all retries.
 */
export class ReplayServer {
  /** The bodies of all HTTP requests. */
  readonly requests: unknown[] = [];
  readonly #used = new Set<Step>();
  readonly #server = createServer((request, response) => void this.#reply(request, response));
  readonly #sockets = new WebSocketServer({ server: this.#server });

  private constructor(private readonly steps: readonly Step[]) {
    this.#sockets.on('connection', (socket, { url }) => {
      // The client may leave in the middle of a stream.
      this.#sendStream(socket, url).catch(() => socket.terminate());
    });
  }

  static async start(steps: readonly Step[]): Promise<ReplayServer> {
    const replay = new ReplayServer(steps);
    await once(replay.#server.listen(0, '127.0.0.1'), 'listening');
    return replay;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets.clients) socket.terminate();
    await once(this.#server.close(), 'close');
  }

  #take<S extends Step>(fitting: readonly S[]): S | undefined {
    const step = fitting.find((one) => !this.#used.has(one)) ?? fitting.at(-1);
    if (step) this.#used.add(step);
    return step;
  }

  async #reply(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const body = await json(request);
    this.requests.push(body);
    // The copies have the same prototypes, although Jest and Node.js have their own `Object`.
    const isSame = (step: RecordedRequest): boolean =>
      step.path === request.url && isDeepStrictEqual(structuredClone(step.request), structuredClone(body));
    const step = this.#take(this.steps.filter((one) => 'path' in one).filter(isSame));
    response.writeHead(step?.status ?? 404).end(JSON.stringify(step?.response));
  }

  async #sendStream(socket: WebSocket, path: string | undefined): Promise<void> {
    const streams = this.steps.filter((step) => 'websocket' in step);
    const { messages, close, fault } = this.#take(streams.filter(({ websocket }) => websocket === path))!;
    const send = promisify<string>(socket.send.bind(socket));
    for (const message of messages) await send(JSON.stringify(message));
    if (fault === 'drop') socket.terminate();
    else if (fault === undefined) socket.close(close.code, close.reason);
  }
}
