import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type Clock, getErrorMessage } from '@das/kernel';
import { StartError, replaceFile, sleep } from '@das/platform/basics';
import type { Route } from '../core/routes.js';
import type { Servers } from './broker-link.js';
import { Relay } from './relay.js';
import { type Via, relayLimits } from './uplink.js';

/** The options of a cluster that concern its relay. */
export interface RelayChoices {
  /** Relays through which the nodes reach the broker. If it is omitted, they connect to the broker directly. */
  readonly via?: Via | undefined;
  /** Port on which other machines can connect through this one. It is open on `bind`, or on all addresses. */
  readonly relayPort?: number | undefined;
}

interface Options extends RelayChoices {
  readonly name: string;
  readonly home: string;
  readonly bind?: string | undefined;
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly servers: Servers;
  readonly clock: Clock;
  readonly note: (message: string) => void;
}

/** The default of DAS_CONNECT_TIMEOUT_MS. */
const connectTimeoutMs = 10_000;

/** The relay of a supervisor. It tells the user about changes of the route, and the nodes through `<home>/route.json`. */
export class ClusterRelay {
  /** The settings with which nodes use the relay. */
  nodeEnv: Readonly<Record<string, string>> = {};
  readonly #relay: Relay;
  readonly #file: string;
  #saved: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(private readonly options: Options) {
    const { name, via, servers, clock, home } = options;
    this.#file = join(home, 'route.json');
    this.#relay = new Relay({ name, clock, upstream: via ?? servers, onRoute: (route) => this.#report(route) });
  }

  /** Opens the ports. With neighbours, waits for a route. @throws StartError, which names each neighbour with its reason. */
  async start(): Promise<void> {
    const { via, relayPort, bind } = this.options;
    if (relayPort !== undefined) await this.#relay.listenForNeighbours(relayPort, bind);
    if (via === undefined || this.#isStopped) return;
    const port = await this.#relay.listenForServices();
    const api = `https://127.0.0.1:${await this.#relay.listenForServices('api')}`;
    this.nodeEnv = {
      DAS_TUNNEL_PORT: String(port),
      DAS_JOINED_URLS: api,
      DAS_ROUTE_FILE: this.#file,
      DAS_GOSSIP_NETWORK: 'bus',
    };
    await waitForRoute(this.#relay, this.options, () => this.#isStopped);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#relay.close();
    await this.#saved;
    await rm(this.#file, { force: true });
  }

  #report(route: Route | null): void {
    const { note, via } = this.options;
    const relays = route?.slice(1) ?? [];
    note(
      route ? `route to the broker: ${relays.join(' > ') || 'direct'}` : `no route: ${describeUplinks(this.#relay)}`,
    );
    if (via === undefined || route === null) return;
    this.#saved = this.#saved
      .then(() => replaceFile(this.#file, `${JSON.stringify(relays)}\n`))
      .catch((thrown: unknown) =>
        note(`the route cannot be saved for \`das nodes --wide\`: ${getErrorMessage(thrown)}`),
      );
  }
}

const describeUplinks = (relay: Relay): string => relay.listReasons().join('; ');

async function waitForRoute(
  relay: Relay,
  { clock, env }: Pick<Options, 'clock' | 'env'>,
  isStopped = (): boolean => false,
): Promise<void> {
  const waitMs = Number(env['DAS_CONNECT_TIMEOUT_MS']) || connectTimeoutMs;
  const deadline = clock.monotonic() + waitMs;
  while (relay.route === null && !isStopped()) {
    if (clock.monotonic() >= deadline)
      throw new StartError(`no route to the cluster within ${waitMs / 1000} s: ${describeUplinks(relay)}`, {
        hint: 'on a neighbour, run `das up` or `das join` with --relay-port PORT, and give its host and that port in --via; start with the machine that is nearest to the broker',
      });
    await sleep(clock, relayLimits.gatherMs);
  }
}

/** Calls `use` with a URL on this machine that leads through the neighbours to the API. @throws StartError if there is no route. */
export async function withApiTunnel<T>(
  options: Pick<Options, 'name' | 'clock' | 'env'> & { readonly via: Via },
  use: (url: string) => Promise<T>,
): Promise<T> {
  const relay = new Relay({ name: options.name, clock: options.clock, upstream: options.via });
  try {
    await waitForRoute(relay, options);
    return await use(`https://127.0.0.1:${await relay.listenForServices('api')}`);
  } finally {
    relay.close();
  }
}
