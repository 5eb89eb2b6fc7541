import type { PageAddress, RequestOf, putObjectPage, readObjectPage } from '@das/contracts';
import { type Clock, formatAddress, getErrorMessage } from '@das/kernel';
import { PageConnections } from './page-connections.js';
import { keyMs } from './page-wire.js';

export interface DirectPagesOptions {
  /** Asks on the bus for a page server. Returns undefined if this node needs none. */
  readonly locate: () => Promise<PageAddress | undefined>;
  readonly clock: Pick<Clock, 'callAfter' | 'monotonic'>;
  /** Called when pages start to use the bus because of a failure. */
  readonly onFallback: (message: string) => void;
}

/** Time for which pages use the bus after a server has failed that worked before, or after the bus had no reply (ms). */
const retryMs = 5_000;
/** Time for which pages use the bus if the server was never reached, or if this node needs none (ms). */
const unreachableMs = 300_000;

/**
 * Moves pages between this node and the node with the storage, past the broker (docs/adr/0016-objects.md). No method throws:
 * after any failure, the caller sends the same page on the bus.
 */
export class DirectPages {
  #connections: Promise<PageConnections | undefined> | undefined;
  /** Monotonic time from which the server is located again (ms). */
  #locateAt = 0;

  constructor(private readonly options: DirectPagesOptions) {}

  /** Stores a page. Returns false if the caller must use the bus. */
  async put(request: RequestOf<typeof putObjectPage>, raw: Uint8Array): Promise<boolean> {
    return (await this.#send(request, raw)) !== undefined;
  }

  /** Returns a page, or undefined if the caller must use the bus. */
  read(request: RequestOf<typeof readObjectPage>): Promise<Uint8Array | undefined> {
    return this.#send(request);
  }

  async #send(query: object, raw?: Uint8Array): Promise<Uint8Array | undefined> {
    if (this.options.clock.monotonic() >= this.#locateAt) {
      this.#locateAt = this.options.clock.monotonic() + keyMs / 2;
      this.#connections = this.#locate();
    }
    const used = this.#connections;
    const connections = await used;
    if (connections === undefined) return undefined;
    try {
      const reply = await connections.send(query, raw);
      return reply.status === 200 ? reply.raw : undefined;
    } catch (error) {
      if (used === this.#connections) this.#fallBack(connections, error);
      return undefined;
    }
  }

  async #locate(): Promise<PageConnections | undefined> {
    try {
      const address = await this.options.locate();
      return address === undefined ? this.#pause(unreachableMs) : new PageConnections(address, this.options.clock);
    } catch {
      return this.#pause(retryMs);
    }
  }

  #fallBack({ address: { hosts, port }, hasWorked }: PageConnections, error: unknown): void {
    this.#pause(hasWorked ? retryMs : unreachableMs);
    const where = hosts.map((host) => formatAddress(host, port)).join(', ');
    this.options.onFallback(
      `files now pass the message bus, which is slower: the storage at ${where} cannot be reached (${getErrorMessage(error)}). ` +
        'If a firewall blocks it, set DAS_OBJECTS_PORT on that machine and open this port',
    );
  }

  #pause(ms: number): undefined {
    this.#connections = undefined;
    this.#locateAt = this.options.clock.monotonic() + ms;
  }
}
