import type { Socket } from 'node:net';
import type { Clock } from '@das/kernel';
import type { Target } from './uplink.js';

export const unverifiedConnectionLimits = {
  /** Maximum number of connections from one address that are not proven. */
  perAddress: 512,
  /** A broker closes a connection without a valid credential within this time (ms). So an older tunnel is proven. */
  provenMs: 10_000,
  /** Maximum age of a tunnel to the API (ms). An upgrade proves it, because the API accepts one only with a ticket. */
  apiMs: 30_000,
  /** A tunnel closes after at least this time without a byte from its client (ms). Nodes send a ping much more often. */
  idleMs: 300_000,
} as const;

const upgraded = 'HTTP/1.1 101 ';

/** Keeps strangers from filling a relay, which cannot check credentials because it sees only TLS. */
export class UnverifiedConnections {
  readonly #byAddress = new Map<string, Set<Socket>>();

  constructor(private readonly clock: Clock) {}

  /** Counts a new connection. Closes it if its address has too many that are not proven. */
  admit(socket: Socket): void {
    const address = socket.remoteAddress ?? '';
    const sockets = this.#byAddress.get(address) ?? new Set();
    if (sockets.size >= unverifiedConnectionLimits.perAddress) return void socket.destroy();
    this.#byAddress.set(address, sockets.add(socket));
    socket.once('close', () => this.#forget(address, socket));
  }

  /** Limits the time of a connection that has become a tunnel. Returns a function that must get the first bytes of the server. */
  watchTunnel(socket: Socket, target: Target): (reply: Buffer) => void {
    const { apiMs, provenMs, idleMs } = unverifiedConnectionLimits;
    const address = socket.remoteAddress ?? '';
    let bytes = socket.bytesRead;
    let canStay = target === 'bus';
    const checkAfter = (ms: number) =>
      this.clock.callAfter(ms, () => {
        if (!canStay || socket.bytesRead === bytes) return void socket.destroy();
        bytes = socket.bytesRead;
        this.#forget(address, socket);
        cancel = checkAfter(idleMs);
      });
    let cancel = checkAfter(target === 'api' ? apiMs : provenMs);
    socket.once('close', () => cancel());
    return (reply) => {
      canStay ||= reply.toString('latin1', 0, upgraded.length) === upgraded;
    };
  }

  #forget(address: string, socket: Socket): void {
    const sockets = this.#byAddress.get(address);
    if (sockets?.delete(socket) && sockets.size === 0) this.#byAddress.delete(address);
  }
}
