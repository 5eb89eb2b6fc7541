import { type Socket, connect } from 'node:net';
import type { Clock } from '@das/kernel';
import type { Route } from './core/routes.js';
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

const toBrokerAddress = (url: string): Address => toAddress(url, defaultPorts[new URL(url).protocol] ?? natsPort);

/** Connects to the first server of the target that accepts the connection. `opening` has the socket until then. Rejects if none does. */
export async function openServer(
  servers: Servers,
  target: Target,
  clock: Clock,
  opening?: Set<Socket>,
): Promise<Socket> {
  // Without TLS, a relay would open an API that listens only on loopback to everyone, in clear text.
  const listApis = () => servers.listApiUrls?.().filter((url) => url.startsWith('https:')) ?? [];
  const addresses =
    target === 'bus'
      ? servers.listBrokerUrls().map(toBrokerAddress)
      : listApis().map((url) => toAddress(url, httpsPort));
  for (const address of addresses) {
    const socket = await openSocket(address, clock, opening).catch(() => undefined);
    if (socket) return socket;
  }
  throw new Error(`no ${target === 'bus' ? 'broker' : 'API'} accepts a connection`);
}

function openSocket(address: Address, clock: Clock, opening?: Set<Socket>): Promise<Socket> {
  const socket = connect(address);
  opening?.add(socket);
  const cancel = clock.callAfter(relayLimits.openMs, () => socket.destroy());
  return new Promise<Socket>((resolve, reject) => {
    socket.on('connect', () => resolve(socket)).on('error', reject);
    socket.on('close', () => reject(new Error('the server did not accept the connection')));
  }).finally(() => {
    cancel();
    opening?.delete(socket);
  });
}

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
    return target === 'bus' ? this.#openBroker() : openServer(this.servers, target, this.clock, this.#opening);
  }

  async #openBroker(): Promise<Socket> {
    const failures = this.#failures;
    try {
      const socket = await openSocket(this.#broker, this.clock, this.#opening);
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
    return toBrokerAddress(urls[this.#failures % urls.length] ?? '');
  }
}
