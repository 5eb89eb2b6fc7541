import { type Socket, connect } from 'node:net';
import type { Clock } from '@das/kernel';
import type { Route } from '../core/routes.js';
import { type Address, type Target, type Uplink, relayLimits, toAddress } from './uplink.js';

/** The servers to which a relay without neighbours connects. */
export interface Servers {
  /** Returns the URLs of the servers of the broker, the nearest first. */
  listBrokerUrls(): readonly string[];
  /** Returns the base URLs of the REST API, the nearest first. */
  listApiUrls?(): readonly string[];
}

const defaultPorts: Readonly<Record<string, number>> = { 'mqtt:': 1883, 'mqtts:': 8883 };
const natsPort = 4222;
const httpsPort = 443;

/** The uplink of a relay without neighbours. After a failed connection it has no route, until a server of the broker accepts one. */
export class BrokerLink implements Uplink {
  route: Route | null = null;
  /** Each failed connection selects the next server. */
  #failures = 0;
  #isProbing = false;
  readonly #opening = new Set<Socket>();

  constructor(
    private readonly servers: Servers,
    private readonly clock: Clock,
    private readonly onChange: () => void,
  ) {}

  check(): void {
    if (this.route || this.#isProbing) return;
    this.#isProbing = true;
    void this.#openBroker()
      .then((socket) => socket.destroy())
      .catch(() => undefined)
      .finally(() => (this.#isProbing = false));
  }

  open(_via: Route, target: Target): Promise<Socket> {
    return target === 'bus' ? this.#openBroker() : this.#openApi();
  }

  async #openApi(): Promise<Socket> {
    // Without TLS, a relay would open an API that listens only on loopback to everyone, in clear text.
    for (const url of this.servers.listApiUrls?.().filter((one) => one.startsWith('https:')) ?? []) {
      const socket = await this.#connect(toAddress(url, httpsPort)).catch(() => undefined);
      if (socket) return socket;
    }
    throw new Error('no API accepts a connection');
  }

  async #openBroker(): Promise<Socket> {
    const failures = this.#failures;
    try {
      const socket = await this.#connect(this.#broker);
      this.route = [];
      return socket;
    } catch (error) {
      this.#failures = failures + 1;
      this.route = null;
      throw error;
    } finally {
      this.onChange();
    }
  }

  describe(): string {
    return 'the broker accepts no connection';
  }

  close(): void {
    for (const socket of this.#opening) socket.destroy();
  }

  get #broker(): Address {
    const urls = this.servers.listBrokerUrls();
    const url = urls[this.#failures % urls.length] ?? '';
    return toAddress(url, defaultPorts[new URL(url).protocol] ?? natsPort);
  }

  #connect(address: Address): Promise<Socket> {
    const socket = connect(address);
    this.#opening.add(socket);
    const cancel = this.clock.callAfter(relayLimits.openMs, () => socket.destroy());
    return new Promise<Socket>((resolve, reject) => {
      socket.on('connect', () => resolve(socket)).on('error', reject);
      socket.on('close', () => reject(new Error('the server did not accept the connection')));
    }).finally(() => {
      cancel();
      this.#opening.delete(socket);
    });
  }
}
