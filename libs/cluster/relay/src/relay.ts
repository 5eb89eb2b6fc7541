import { once } from 'node:events';
import { type IncomingMessage, type ServerResponse, STATUS_CODES, createServer as createHttpServer } from 'node:http';
import { type AddressInfo, type ListenOptions, type Server, type Socket, createServer } from 'node:net';
import type { Duplex } from 'node:stream';
import { type Cancel, type Clock, getErrorMessage } from '@das/kernel';
import { StartError } from '@das/platform/basics';
import { type Route, canExtend, chooseNeighbour, isRoute } from './core/routes.js';
import { type Servers, BrokerLink } from './broker-link.js';
import { Neighbour } from './neighbour.js';
import { UnverifiedConnections } from './unverified-connections.js';
import { type Target, type Uplink, type Via, forward, relayLimits } from './uplink.js';

export interface RelayOptions {
  /** Name of the relay in routes: the name of a node. */
  readonly name: string;
  /** The way to the next relay, or the servers to which the relay connects itself. */
  readonly upstream: Via | Servers;
  readonly clock: Clock;
  /** Receives a new route, at most once in {@link relayLimits.beatMs}. */
  readonly onRoute?: (route: Route | null) => void;
  /** Maximum number of open tunnels. @default 4,096 */
  readonly tunnelsMax?: number;
}

/** Carries connections to the broker and to the API from neighbour to neighbour, as plain bytes. It checks no credentials; the servers do. */
export class Relay {
  readonly #uplinks: readonly Uplink[];
  readonly #servers: Server[] = [];
  readonly #sockets = new Set<Duplex>();
  readonly #followers = new Set<ServerResponse>();
  readonly #unverified: UnverifiedConnections;
  readonly #cancelBeats: Cancel;
  #cancelGathering: Cancel | undefined;
  #line = 'null\n';
  #reported = this.#line;
  #tunnels = 0;
  #isClosed = false;

  /** Starts to look for a route. Call {@link close} at the end. */
  constructor(private readonly options: RelayOptions) {
    const { upstream, clock } = options;
    this.#unverified = new UnverifiedConnections(clock);
    this.#uplinks = createUplinks(upstream, clock, () => this.#updateRoute());
    this.#cancelBeats = clock.callEvery(relayLimits.beatMs, () => this.#beat());
    this.#beat();
  }

  /** The route of the next tunnel. Open tunnels keep their route. */
  get route(): Route | null {
    const rest = chooseNeighbour(this.options.name, this.#uplinks)?.route;
    return rest ? [this.options.name, ...rest] : null;
  }

  /** Returns the address of each neighbour, with the reason why there is no route through it. Call it only while there is no route. */
  listReasons(): string[] {
    return this.#uplinks.map((uplink) => uplink.describe());
  }

  /** Accepts neighbours, on all addresses if `host` is omitted. Returns the port. @throws StartError if the port cannot be used. */
  async listenForNeighbours(port: number, host?: string): Promise<number> {
    const { lineBytes, openMs, tunnels } = relayLimits;
    const limits = { maxHeaderSize: lineBytes, requestTimeout: openMs, connectionsCheckingInterval: openMs };
    const server = createHttpServer(limits, (request, response) => this.#sendRoutes(request, response));
    server.on('connection', (socket) => this.#unverified.admit(socket));
    server.on('connect', (request, socket, head) => this.#acceptTunnel(request, socket as Socket, head));
    // A neighbour needs one connection for the route, and at least one tunnel.
    server.maxConnections = 2 * tunnels;
    await this.#listen(server, { port, host }).catch((thrown: unknown) => {
      throw new StartError(`the relay cannot listen on port ${port}: ${getErrorMessage(thrown)}`, {
        hint: 'choose another port with --relay-port',
      });
    });
    return (server.address() as AddressInfo).port;
  }

  /** Opens a Unix socket that leads to the target, for the services of this machine. Its folder must be private. @throws the system's error. */
  listenForServices(path: string, target: Target = 'bus'): Promise<void> {
    const server = createServer((socket) => void this.#carry(socket, target, [], () => undefined));
    return this.#listen(server, { path });
  }

  /** Opens a tunnel for this process. @throws Error if there is no route, or the tunnel is refused. */
  async open(target: Target): Promise<Duplex> {
    const { name } = this.options;
    const uplink = this.#isClosed ? undefined : chooseNeighbour(name, this.#uplinks);
    if (uplink === undefined) throw new Error(`no route: ${this.listReasons().join('; ')}`);
    const tunnel = await uplink.open([name], target);
    this.#track(tunnel);
    return tunnel;
  }

  /** Closes the ports and all tunnels. */
  close(): void {
    this.#isClosed = true;
    this.#cancelBeats();
    this.#cancelGathering?.();
    for (const server of this.#servers) server.close();
    for (const uplink of this.#uplinks) uplink.close();
    for (const socket of this.#sockets) socket.destroy();
  }

  #track(stream: Duplex): void {
    this.#sockets.add(stream);
    stream.on('error', () => stream.destroy()).once('close', () => this.#sockets.delete(stream));
    if (this.#isClosed) stream.destroy();
  }

  async #listen(server: Server, address: ListenOptions): Promise<void> {
    this.#servers.push(server);
    server.on('connection', (socket: Socket) => this.#track(socket));
    await once(server.listen(address), 'listening');
    // A connection that cannot be accepted, for example for lack of file descriptors, must not end the supervisor.
    server.on('error', () => undefined);
  }

  #beat(): void {
    for (const uplink of this.#uplinks) uplink.check();
    this.#updateRoute();
    this.#sendLine();
    if (this.#reported !== this.#line) this.options.onRoute?.(this.route);
    this.#reported = this.#line;
  }

  #updateRoute(): void {
    const line = `${JSON.stringify(this.route)}\n`;
    if (line === this.#line || this.#isClosed) return;
    this.#line = line;
    this.#cancelGathering ??= this.options.clock.callAfter(relayLimits.gatherMs, () => {
      this.#cancelGathering = undefined;
      this.#sendLine();
    });
  }

  #sendLine(): void {
    // A follower that does not read would fill the memory.
    for (const follower of this.#followers) if (!follower.write(this.#line)) follower.destroy();
  }

  #sendRoutes({ method, url, socket }: IncomingMessage, response: ServerResponse): void {
    // A response without a socket belongs to a pipelined request. One connection could otherwise create any number of followers.
    if (response.socket === null) return void socket.destroy();
    if (method !== 'GET' || url !== '/v1/route') return void response.writeHead(404, { connection: 'close' }).end();
    this.#followers.add(response.once('close', () => this.#followers.delete(response)));
    response.writeHead(200, { 'content-type': 'application/x-ndjson' }).write(this.#line);
  }

  #acceptTunnel({ url: target, headers }: IncomingMessage, socket: Socket, head: Buffer): void {
    const reply = (status: number): void => void socket.write(`HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\n\r\n`);
    const refuse = (status: number): void => {
      reply(status);
      socket.destroySoon();
    };
    const via = headers.via?.split(/, ?/) ?? [];
    if (target !== 'bus' && target !== 'api') return refuse(403);
    if (headers.via !== undefined && !isRoute(via)) return refuse(400);
    if (!canExtend(this.options.name, via)) return refuse(508);
    socket.unshift(head);
    void this.#carry(socket, target, via, reply, this.#unverified.watchTunnel(socket, target));
  }

  /** Connects a socket with a new tunnel, or closes it. `reply` receives the outcome as an HTTP status. */
  async #carry(
    socket: Socket,
    target: Target,
    via: Route,
    reply: (status: number) => void,
    onFirstBytes?: (bytes: Buffer) => void,
  ): Promise<void> {
    const { name, tunnelsMax = relayLimits.tunnels } = this.options;
    const isFull = this.#tunnels >= tunnelsMax;
    const uplink = isFull ? undefined : chooseNeighbour(name, this.#uplinks);
    this.#tunnels += 1;
    const tunnel = await uplink?.open([...via, name], target).catch(() => undefined);
    if (tunnel !== undefined) this.#track(tunnel);
    if (tunnel === undefined || tunnel.destroyed || socket.destroyed) {
      this.#tunnels -= 1;
      tunnel?.destroy();
      reply(isFull ? 503 : 502);
      return socket.destroySoon();
    }
    socket.once('close', () => (this.#tunnels -= 1));
    reply(200);
    forward(socket, tunnel);
    forward(tunnel, socket);
    if (onFirstBytes) tunnel.once('data', onFirstBytes);
  }
}

function createUplinks(upstream: Via | Servers, clock: Clock, onChange: () => void): Uplink[] {
  if (typeof upstream === 'function') return [upstream(onChange)];
  if ('listBrokerUrls' in upstream) return [new BrokerLink(upstream, clock, onChange)];
  return upstream.map((address) => new Neighbour(address, clock, onChange));
}
