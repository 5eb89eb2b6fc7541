import { createHmac } from 'node:crypto';
import type { Server, Socket } from 'node:net';
import type { PageAddress } from '@das/contracts';
import type { Clock } from '@das/kernel';
import { keyMs } from './page-wire.js';

/** Each connection can hold a page in memory. Further clients use the bus. */
const connectionsMax = 256;
/** A node has a few services with 8 connections each. */
const nodeConnectionsMax = 64;
/** Connections that have not proved a key have their own limit, so that strangers cannot take the places of nodes. */
const handshakesMax = 256;

/**
 * Decides which connections a page server keeps. Each node has its own key, so that it cannot pose as the server to another node. A key
 * expires, so that a removed node loses its access.
 */
export class PageAdmission {
  readonly #sockets = new Set<Socket>();
  readonly #unproved = new Map<string, Socket>();
  readonly #proved = new Set<Socket>();
  readonly #claims = new WeakMap<Socket, { readonly node: string; readonly until: number }>();

  constructor(
    private readonly key: Uint8Array,
    private readonly clock: Pick<Clock, 'monotonic'>,
  ) {}

  /** Creates a key for a node. */
  grant(node: string): Pick<PageAddress, 'identity' | 'secret'> {
    const identity = `${node} ${Math.round(this.clock.monotonic() + keyMs)}`;
    return { identity, secret: this.#derive(identity).toString('hex') };
  }

  /** Returns the key that a client with this identity must know. */
  findKey(socket: Socket, identity: string): Buffer | null {
    const [node = '', until] = identity.split(' ');
    this.#claims.set(socket, { node, until: Number(until) });
    return this.isValid(socket) ? this.#derive(identity) : null;
  }

  /** Returns false if the key of a connection has expired. */
  isValid(socket: Socket): boolean {
    return this.clock.monotonic() < (this.#claims.get(socket)?.until ?? -Infinity);
  }

  /** Applies the limits to the connections of a TLS server. */
  watch(server: Server): void {
    server.on('connection', (socket) => this.#addUnproved(socket));
    server.on('secureConnection', (socket: Socket) => this.#addProved(socket));
  }

  closeAll(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #addUnproved(socket: Socket): void {
    const ends = getEnds(socket);
    this.#sockets.add(socket);
    this.#unproved.set(ends, socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      if (this.#unproved.get(ends) === socket) this.#unproved.delete(ends);
    });
    // The oldest connection yields, because a node completes its handshake in one round trip.
    for (const [oldest, stranger] of this.#unproved) {
      if (this.#unproved.size <= handshakesMax) break;
      this.#unproved.delete(oldest);
      stranger.destroy();
    }
  }

  #addProved(socket: Socket): void {
    this.#unproved.delete(getEnds(socket));
    const node = this.#claims.get(socket)?.node;
    const own = [...this.#proved].filter((other) => this.#claims.get(other)?.node === node);
    if (own.length >= nodeConnectionsMax || this.#proved.size >= connectionsMax) return void socket.destroy();
    this.#proved.add(socket.once('close', () => this.#proved.delete(socket)));
  }

  #derive(identity: string): Buffer {
    return createHmac('sha256', this.key).update(identity).digest();
  }
}

/** A TLS socket does not reveal its TCP socket, but both have the same ends. */
const getEnds = (socket: Socket): string => `${socket.remoteAddress} ${socket.remotePort} ${socket.localAddress}`;
