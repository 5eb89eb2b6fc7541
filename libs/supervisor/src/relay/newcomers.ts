import type { Socket } from 'node:net';
import type { Clock } from '@das/kernel';
import type { Target } from './uplink.js';

export const newcomerLimits = {
  /** Maximum number of connections from one address that are not proven. */
  perAddress: 512,
  /** A broker closes a connection without a valid credential within this time (ms). So an older tunnel is proven. */
  provenMs: 10_000,
  /** Maximum age of a tunnel to the API (ms). Such a tunnel only serves `das join`, and is never proven. */
  apiMs: 30_000,
  /** A tunnel closes after at least this time without a byte from its client (ms). Nodes send a ping much more often. */
  idleMs: 300_000,
} as const;

/** Keeps strangers from filling a relay, which cannot check credentials because it sees only TLS. */
export class Newcomers {
  readonly #byAddress = new Map<string, Set<Socket>>();

  constructor(private readonly clock: Clock) {}

  /** Counts a new connection. Closes it if its address has too many that are not proven. */
  admit(socket: Socket): void {
    const address = socket.remoteAddress ?? '';
    const sockets = this.#byAddress.get(address) ?? new Set();
    if (sockets.size >= newcomerLimits.perAddress) return void socket.destroy();
    this.#byAddress.set(address, sockets.add(socket));
    socket.once('close', () => this.#forget(address, socket));
  }

  /** Limits the time of a connection that has become a tunnel. */
  watchTunnel(socket: Socket, target: Target): void {
    const { apiMs, provenMs, idleMs } = newcomerLimits;
    const address = socket.remoteAddress ?? '';
    let bytes = socket.bytesRead;
    const checkAfter = (ms: number) =>
      this.clock.callAfter(ms, () => {
        if (target === 'api' || socket.bytesRead === bytes) return void socket.destroy();
        bytes = socket.bytesRead;
        this.#forget(address, socket);
        cancel = checkAfter(idleMs);
      });
    let cancel = checkAfter(target === 'api' ? apiMs : provenMs);
    socket.once('close', () => cancel());
  }

  #forget(address: string, socket: Socket): void {
    const sockets = this.#byAddress.get(address);
    if (sockets?.delete(socket) && sockets.size === 0) this.#byAddress.delete(address);
  }
}
