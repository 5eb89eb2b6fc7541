import type { Socket } from 'node:net';
import { rendezvousLimits } from '@das/contracts';
import type { Cancel, Clock } from '@das/kernel';
import { acceptUpgrade, createRandomKey, freeMemory } from '@das/platform/basics';

/** Copies the bytes of two connections to each other, until one of them closes. A slow reader pauses the writer, so little is buffered. */
export function joinSockets(one: Socket, other: Socket): void {
  for (const [from, to] of [
    [one, other],
    [other, one],
  ] as const) {
    from.setNoDelay(true).on('data', (chunk: Buffer) => {
      if (!to.write(chunk, (error) => error ?? freeMemory([chunk]))) from.pause();
    });
    to.on('drain', () => from.resume());
    from.resume();
    // After a regular end, the last bytes must still arrive: they can be the reason for the end.
    from.once('close', () => (from.readableEnded ? to.destroySoon() : to.destroy()));
    if (from.destroyed) to.destroy();
  }
}

/** The two connections of one stream. Each end has a ticket of its own, which admits one connection. */
export class ConnectionPair {
  readonly tickets = [createTicket(), createTicket()] as const;
  readonly #sockets = new Map<string, Socket>();
  #cancelExpiry: Cancel;

  /** `onClosed` is called once. */
  constructor(
    private readonly clock: Clock,
    private onClosed: (() => void) | undefined,
  ) {
    this.#cancelExpiry = clock.callAfter(rendezvousLimits.dialMs, () => this.close());
  }

  /** Returns false if the ticket was already used. */
  admit(ticket: string, socket: Socket): boolean {
    if (this.#sockets.has(ticket)) return false;
    const [other] = this.#sockets.values();
    this.#sockets.set(
      ticket,
      socket.once('close', () => this.#end()),
    );
    acceptUpgrade(socket);
    if (other !== undefined) joinSockets(socket, other);
    this.extend();
    return true;
  }

  /** Begins a new lease, if both ends have dialed. */
  extend(): void {
    if (this.#sockets.size < 2) return;
    this.#cancelExpiry();
    this.#cancelExpiry = this.clock.callAfter(rendezvousLimits.leaseMs, () => this.close());
  }

  close(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
    this.#end();
  }

  /** The timer stays until both sockets are closed, because the last bytes may never be read. */
  #end(): void {
    if ([...this.#sockets.values()].every(({ destroyed }) => destroyed)) this.#cancelExpiry();
    this.onClosed?.();
    this.onClosed = undefined;
  }
}

const createTicket = (): string => Buffer.from(createRandomKey(16)).toString('hex');
