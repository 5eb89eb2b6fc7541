import { type ServerHttp2Session, type ServerHttp2Stream, createServer } from 'node:http2';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { JoinReply } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { forward } from '@das/relay';
import * as link from '../link.js';

/** All that a host can request. */
export interface LinkHandlers {
  /** The host chooses between two names, and never an address. */
  openTunnel(target: 'bus' | 'api'): Promise<Duplex>;
  /** Returns undefined if the host needs a new key. */
  enrol(enrolment: link.Enrolment): Promise<JoinReply | undefined>;
  onReport(report: link.Report): void;
}

/** Limits of one link, against a hostile host. Each enrolment is a row in the database, and each report can be a note. */
const requestsMax = { '/bus': Infinity, '/api': Infinity, '/enrol': 2, '/report': 4, '/order': 2 };
/** ssh notices a dead connection much earlier, unless it uses a master of the person. Any byte counts, so a full link stays. */
const silentPingsMax = 12;
const sessionOptions = { settings: link.linkSettings, maxSessionMemory: 64, maxHeaderListPairs: 8 };

/** The supervisor's end of a link. It ends with its socket. */
export class LinkServer {
  /** Resolves when the host has closed the link, or has broken the protocol. */
  readonly closed: Promise<unknown>;
  #session!: ServerHttp2Session;
  readonly #left: Record<link.LinkPath, number> = { ...requestsMax };
  readonly #cancelPings: Cancel;
  /** A stop that lets items finish can be followed by one that does not. */
  readonly #orders = [Promise.withResolvers<link.Order>(), Promise.withResolvers<link.Order>()];
  #givenOrders = 0;
  #askedOrders = 0;

  constructor(
    socket: Socket,
    private readonly handlers: LinkHandlers,
    clock: Clock,
  ) {
    const server = createServer(sessionOptions).on('sessionError', () => undefined);
    server.on('session', (session) => link.widenWindow((this.#session = session)));
    server.on('stream', (stream: ServerHttp2Stream, headers) => {
      stream.on('error', () => undefined);
      this.#serve(stream, headers[':path'] ?? '').catch(() => stream.destroy());
    });
    server.emit('connection', socket);
    this.closed = new Promise((resolve) => this.#session.once('close', resolve));
    let bytesRead = 0;
    let silentPings = 0;
    this.#cancelPings = clock.callEvery(link.pingEveryMs, () => {
      silentPings = socket.bytesRead === bytesRead ? silentPings + 1 : 0;
      bytesRead = socket.bytesRead;
      if (silentPings > silentPingsMax) this.close();
      else if (!this.#session.destroyed) this.#session.ping(() => undefined);
    });
  }

  /** Asks the node to stop. It closes the link when it has left. */
  stopNode(finishesItems = false): void {
    this.#orders[this.#givenOrders++]?.resolve({ kind: 'stop', finishesItems });
  }

  close(): void {
    this.#cancelPings();
    this.#session.destroy();
  }

  async #serve(stream: ServerHttp2Stream, path: string): Promise<void> {
    if (!Object.hasOwn(requestsMax, path) || this.#left[path as link.LinkPath]-- <= 0) throw new Error('not permitted');
    const routes: Record<link.LinkPath, () => Promise<void>> = {
      '/bus': () => this.#carry(stream, 'bus'),
      '/api': () => this.#carry(stream, 'api'),
      '/enrol': async () => reply(stream, await this.handlers.enrol(await link.readBody(stream, link.enrolmentSchema))),
      '/order': async () => reply(stream, await this.#orders[this.#askedOrders++]?.promise),
      '/report': async () => {
        this.handlers.onReport(await link.readBody(stream, link.reportSchema));
        stream.respond({ ':status': 204 }, { endStream: true });
      },
    };
    await routes[path as link.LinkPath]();
  }

  async #carry(stream: ServerHttp2Stream, target: 'bus' | 'api'): Promise<void> {
    const tunnel = await this.handlers.openTunnel(target);
    tunnel.on('error', () => tunnel.destroy());
    if (stream.destroyed || stream.closed) return void tunnel.destroy();
    stream.respond();
    forward(stream, tunnel);
    forward(tunnel, stream);
  }
}

function reply(stream: ServerHttp2Stream, body: JoinReply | link.Order | undefined): void {
  stream.respond({ ':status': body ? 200 : link.newKeyStatus });
  stream.end(JSON.stringify(body ?? {}));
}
