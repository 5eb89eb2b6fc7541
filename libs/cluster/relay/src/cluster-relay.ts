import { mkdir, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type Clock, getErrorMessage } from '@das/kernel';
import {
  StartError,
  type Trust,
  createRandomKey,
  getTunnelSocket,
  replaceFile,
  sleep,
  waitsWithoutLimit,
} from '@das/platform/basics';
import type { Route } from './core/routes.js';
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
  readonly #sockets: string;
  #listening: Promise<void> | undefined;
  #saved: Promise<void> = Promise.resolve();
  #isStopped = false;

  constructor(private readonly options: Options) {
    const { name, via, servers, clock, home } = options;
    this.#file = join(home, 'route.json');
    this.#sockets = resolve(home, 'tunnels');
    this.#relay = new Relay({ name, clock, upstream: via ?? servers, onRoute: (route) => this.#report(route) });
  }

  /** Opens the ports. With neighbours, waits for a route. @throws StartError, which names each neighbour with its reason. */
  async start(): Promise<void> {
    const { via, bind } = this.options;
    await this.listenOn(bind);
    if (via === undefined || this.#isStopped) return;
    // Landlock cannot forbid a connection to a socket. But it keeps an item from listing folders, so the item cannot find this name.
    const folder = join(this.#sockets, Buffer.from(createRandomKey(16)).toString('base64url'));
    this.nodeEnv = { DAS_TUNNEL_FOLDER: folder, DAS_ROUTE_FILE: this.#file, DAS_GOSSIP_NETWORK: 'bus' };
    await (this.#listening = this.#listenIn(folder));
    await waitForRoute(this.#relay, this.options, () => this.#isStopped);
  }

  /** Accepts neighbours on an address of this machine. @throws StartError if the port cannot be used. */
  async listenOn(bind: string | undefined): Promise<void> {
    const { relayPort } = this.options;
    if (relayPort !== undefined && !this.#isStopped) await this.#relay.listenForNeighbours(relayPort, bind);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#listening?.catch(() => undefined);
    this.#relay.close();
    await this.#saved;
    await rm(this.#file, { force: true });
    if (this.#listening !== undefined) await rm(this.#sockets, { recursive: true, force: true });
  }

  async #listenIn(folder: string): Promise<void> {
    try {
      await rm(this.#sockets, { recursive: true, force: true });
      await mkdir(folder, { recursive: true, mode: 0o700 });
      for (const target of ['bus', 'api'] as const)
        await this.#relay.listenForServices(getTunnelSocket(folder, target), target);
    } catch (thrown) {
      throw new StartError(`the relay cannot create its sockets in ${this.#sockets}: ${getErrorMessage(thrown)}`, {
        hint: 'set DAS_HOME to a folder on a file system that supports Unix sockets',
      });
    }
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
  const waitMs = waitsWithoutLimit(env) ? Infinity : Number(env['DAS_CONNECT_TIMEOUT_MS']) || connectTimeoutMs;
  const deadline = clock.monotonic() + waitMs;
  while (relay.route === null && !isStopped()) {
    if (clock.monotonic() >= deadline)
      throw new StartError(`no route to the cluster within ${waitMs / 1000} s: ${describeUplinks(relay)}`, {
        hint: 'on a neighbour, run `das up` or `das join` with --relay-port PORT, and give its host and that port in --via; start with the machine that is nearest to the broker',
      });
    await sleep(clock, relayLimits.gatherMs);
  }
}

/** Calls `use` with a URL of the API, and with the tunnel that each request to it needs. Opens no port. @throws StartError if there is no route. */
export async function withApiTunnel<T>(
  options: Pick<Options, 'name' | 'clock' | 'env'> & { readonly via: Via },
  use: (url: string, tunnel: Trust['tunnel']) => Promise<T>,
): Promise<T> {
  const relay = new Relay({ name: options.name, clock: options.clock, upstream: options.via });
  try {
    // The caller reports each failed try, so this wait has a limit in a container too.
    await waitForRoute(relay, waitsWithoutLimit(options.env) ? { ...options, env: {} } : options);
    return await use('https://127.0.0.1', () => relay.open('api'));
  } finally {
    relay.close();
  }
}
