import { type ClientHttp2Session, type ClientHttp2Stream, connect } from 'node:http2';
import type { Socket } from 'node:net';
import type { Clock } from '@das/kernel';
import type { Uplink } from '@das/relay';
import { type LinkPath, type Order, linkSettings, orderSchema, readBody, widenWindow } from '../link.js';

/**
 * The host's end of the link. It outlives its connections. It has no rule for silence: behind a large transfer, a heartbeat would
 * come too late. ssh notices a dead connection on the other side, which then attaches again.
 */
export class SshUplink {
  /** Monotonic time of the last sign from the supervisor (ms). */
  lastReceivedAt: number;
  #session: ClientHttp2Session | undefined;
  readonly #listeners = new Set<() => void>();

  constructor(
    private readonly clock: Clock,
    private readonly orders: Readonly<Record<Order['kind'], (order: Order) => void>>,
  ) {
    this.lastReceivedAt = clock.monotonic();
  }

  /** Uses a new connection. sshd can keep a dead one for hours, so the newest one wins. */
  attach(socket: Socket): void {
    this.#session?.destroy();
    const session = connect('http://supervisor', { createConnection: () => socket, settings: linkSettings });
    this.#session = session;
    this.lastReceivedAt = this.clock.monotonic();
    session.on('error', () => undefined).once('connect', () => widenWindow(session));
    session.on('ping', () => (this.lastReceivedAt = this.clock.monotonic()));
    // The request fails if the connection ends without an order.
    this.#awaitOrder().catch(() => undefined);
    session.once('close', () => this.#notify());
    this.#notify();
  }

  /** Opens a stream. Its bytes need not wait for the reply. @throws Error without a connection. */
  request(path: LinkPath): ClientHttp2Stream {
    if (!this.#isLinked) throw new Error('the connection of ssh has ended');
    return this.#session!.request({ ':method': 'POST', ':path': path }).on('error', () => undefined);
  }

  /** Returns an uplink for one relay. Closing it leaves the link open. */
  readonly share = (onChange: () => void): Uplink => {
    const isLinked = (): boolean => this.#isLinked;
    this.#listeners.add(onChange);
    return {
      get route() {
        return isLinked() ? ['over-ssh'] : null;
      },
      check: () => undefined,
      open: async (_via, target) => this.request(`/${target}`),
      describe: () => 'no connection of ssh',
      close: () => void this.#listeners.delete(onChange),
    };
  };

  close(): void {
    this.#session?.destroy();
  }

  async #awaitOrder(): Promise<void> {
    const order = await readBody(this.request('/order').end(), orderSchema);
    this.orders[order.kind](order);
    if (order.finishesItems === true) await this.#awaitOrder();
  }

  get #isLinked(): boolean {
    return this.#session !== undefined && !this.#session.destroyed && !this.#session.closed;
  }

  #notify(): void {
    for (const listener of this.#listeners) listener();
  }
}
