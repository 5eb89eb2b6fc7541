import { parseIp } from '../core/address.js';
import { createRng } from '../core/random.js';
import type { Delegates } from '../delegates.js';
import { Memberlist } from '../memberlist.js';
import { MemoryNetwork, type MemoryTransport } from './memory/memory-network.js';
import { VirtualClock, VirtualTime } from './memory/virtual-clock.js';
import { NodeCipher } from '../nodejs/node-cipher.js';
import type { MemberlistOptions } from '../options.js';
import type { Resolver } from '../ports/transport.js';

/** Runs nodes through the public interface of the library, on an in-memory network with virtual time. */
export class Lab {
  readonly time = new VirtualTime();
  readonly network = new MemoryNetwork(this.time, createRng(1));
  readonly transports = new Map<string, MemoryTransport>();
  /** IP addresses by host name. */
  readonly hosts = new Map<string, readonly string[]>();

  startNode(name: string, ip: string, options: Partial<MemberlistOptions> = {}, delegates: Delegates = {}): Memberlist {
    const addr = parseIp(ip);
    if (addr === undefined) throw new Error(ip);
    const clock = new VirtualClock(this.time);
    const transport = this.network.bind({ addr, port: 7946 }, clock);
    this.transports.set(name, transport);
    const resolver: Resolver = { resolve: (host) => this.#resolve(host) };
    const ports = { transport, clock, cipher: new NodeCipher(), resolver, rng: createRng(name.charCodeAt(0)) };
    return new Memberlist({ name, ...options }, ports, delegates);
  }

  /** Advances the time until the promise has settled. Returns its value or throws its reason. */
  async settle<T>(promise: Promise<T>): Promise<T> {
    let settled = false;
    const watch = promise.then(
      () => (settled = true),
      () => (settled = true),
    );
    for (let ms = 0; ms < 120_000 && !settled; ms += 10) {
      this.time.advance(10);
      // The timers may have resolved promises. The code that awaits these promises runs only after a few microtasks.
      for (let task = 0; task < 10; task++) await Promise.resolve();
    }
    if (!settled) throw new Error('never settled');
    await watch;
    return promise;
  }

  async #resolve(host: string): Promise<readonly Uint8Array[]> {
    const found = this.hosts.get(host);
    if (found === undefined) throw new Error(`getaddrinfo ENOTFOUND ${host}`);
    return found.map(parseIp).filter((addr) => addr !== undefined);
  }
}
