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

/** A real server sends a ping every 30 s. With this interval, they arrive within the shortest timeout of a test. */
const pingIntervalMs = 5;

/** The recordings were made with the default size of bundles, and are replayed for any size. */
const normalize = (body: unknown): unknown =>
  JSON.parse(JSON.stringify(body ?? null, (key, value: unknown) => (key === 'max_bundle_size' ? undefined : value)));

/**
 * Plays the server of a recording. A request gets the first unused step that has the same path and body. If all of these are used, it
 * gets the last one again, so a failure lasts through all retries.
 */
export class ReplayServer {
  /** The bodies of all HTTP requests, except cancellations. */
  readonly requests: unknown[] = [];
  /** The IDs of the executions that the client has cancelled. */
  readonly cancelled: string[] = [];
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

  get isStreaming(): boolean {
    return this.#sockets.clients.size > 0;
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
    const cancelled = /([^/]+)\/cancel$/.exec(request.url ?? '')?.[1];
    if (cancelled !== undefined) {
      this.cancelled.push(cancelled);
      response.end(JSON.stringify({ execution_id: cancelled, status: 'cancel_requested' }));
      return;
    }
    this.requests.push(body);
    const isSame = (step: RecordedRequest): boolean =>
      step.path === request.url && isDeepStrictEqual(normalize(step.request), normalize(body));
    const step = this.#take(this.steps.filter((one) => 'path' in one).filter(isSame));
    response.writeHead(step?.status ?? 404).end(JSON.stringify(step?.response));
  }

  async #sendStream(socket: WebSocket, path: string | undefined): Promise<void> {
    const streams = this.steps.filter((step) => 'websocket' in step);
    const { messages, close, fault } = this.#take(streams.filter(({ websocket }) => websocket === path))!;
    const pinging = setInterval(() => socket.ping(), pingIntervalMs);
    socket.on('close', () => clearInterval(pinging));
    const send = promisify<string>(socket.send.bind(socket));
    for (const message of messages) await send(JSON.stringify(message));
    if (fault === 'drop') socket.terminate();
    else if (fault === undefined && close) socket.close(close.code, close.reason);
  }
}
