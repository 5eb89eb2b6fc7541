import { type Socket as UdpSocket, createSocket } from 'node:dgram';
import { once } from 'node:events';
import { type Server, type Socket, connect, createServer } from 'node:net';
import { performance } from 'node:perf_hooks';
import { formatIp, formatIpV6, parseIp, unmapIpv4 } from '../core/address.js';
import type { Address } from '../core/types.js';
import type { Stream, StreamHandler, Transport, TransportHandler } from '../ports/transport.js';
import { ErrorThrottle } from './error-throttle.js';
import { getAdvertisedAddress, type BindOptions } from './interfaces.js';
import { type LingerBounds, Lingering } from './lingering.js';
import { TcpStream } from './tcp-stream.js';

/**
 * Maximum number of tries to find a port that is free for both TCP and UDP. The kernel selects a free TCP port, but the UDP port with the
 * same number may be in use.
 */
const bindTries = 10;
const receiveBufferBytes = 2 << 20;
const receiveBufferMinBytes = 64 << 10;

/** UDP and TCP on the same port of this host. */
export class UdpTcpTransport implements Transport {
  readonly #sockets = new Set<Socket>();
  readonly #lingering: Lingering;
  /** Formats an address for the datagram socket. */
  readonly #formatIp: (addr: Uint8Array) => string;
  #handler: TransportHandler | undefined;
  #closing: Promise<void> | undefined;
  #received = 0;
  readonly #udpErrors = new ErrorThrottle(() => performance.now());
  readonly #acceptErrors = new ErrorThrottle(() => performance.now());

  private constructor(
    private readonly udp: UdpSocket,
    private readonly tcp: Server,
    readonly address: Address,
    linger: LingerBounds | undefined,
  ) {
    this.#lingering = new Lingering(linger);
    this.#formatIp = udp.address().family === 'IPv6' ? formatIpV6 : formatIp;
    udp.on('message', (bytes, remote) => this.#handlePacket(bytes, remote.address, remote.port));
    udp.on('error', (error) => this.#reportProblem(this.#udpErrors, error));
    tcp.on('connection', (socket) => this.#accept(socket));
    tcp.on('error', (error) => this.#reportProblem(this.#acceptErrors, error));
  }

  /**
   * Binds the port for UDP and TCP.
   * @throws Error of Node.js if the port is in use or the address does not belong to this host; RangeError if the address to announce is
   * invalid. After an error, no socket stays open.
   * @param linger limits for closed streams (default: 5 s, 512 streams)
   */
  static async bind(options: BindOptions, linger?: LingerBounds): Promise<UdpTcpTransport> {
    // Check the address first. If this throws, no socket is open yet.
    getAdvertisedAddress(options, options.bindPort);
    for (let attempt = 1; ; attempt++) {
      const tcp = await listen(options.bindAddr, options.bindPort);
      const { port } = tcp.address() as { port: number };
      try {
        const udp = await bindUdp(options.bindAddr, port);
        return new UdpTcpTransport(udp, tcp, getAdvertisedAddress(options, port), linger);
      } catch (error) {
        await new Promise((closed) => tcp.close(closed));
        if (options.bindPort !== 0 || attempt >= bindTries) throw error;
      }
    }
  }

  /** Number of received datagrams. */
  get received(): number {
    return this.#received;
  }

  listen(handler: TransportHandler): void {
    this.#handler = handler;
  }

  sendPacket(to: Address, bytes: Uint8Array, failed?: (reason: string) => void): void {
    if (this.#closing !== undefined) return;
    this.udp.send(bytes, to.port, this.#formatIp(to.addr), (error) => {
      if (error !== null) failed?.(error.message);
    });
  }

  dial(to: Address, handler: StreamHandler): Stream {
    const socket = connect({ host: formatIp(to.addr), port: to.port, allowHalfOpen: true });
    const stream = new TcpStream(this.#track(socket), to, false, this.#lingering);
    stream.handler = handler;
    return stream;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    const udpClosed = new Promise<void>((closed) => this.udp.close(() => closed()));
    const tcpClosed = new Promise<void>((closed) => this.tcp.close(() => closed()));
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all([udpClosed, tcpClosed]);
  }

  #handlePacket(bytes: Uint8Array, ip: string, port: number): void {
    this.#received++;
    const from = toAddress(ip, port);
    if (from !== undefined) this.#handler?.onPacket(bytes, from);
  }

  #reportProblem(throttle: ErrorThrottle, error: Error): void {
    const report = throttle.admit(error.message);
    if (report !== undefined) this.#handler?.onProblem(report);
  }

  #accept(socket: Socket): void {
    this.#acceptErrors.reset();
    const remote = toAddress(socket.remoteAddress ?? '', socket.remotePort ?? 0);
    if (remote === undefined || this.#handler === undefined) {
      socket.destroy();
      return;
    }
    const stream = new TcpStream(this.#track(socket), remote, true, this.#lingering);
    stream.handler = this.#handler.stream(stream);
  }

  #track(socket: Socket): Socket {
    this.#sockets.add(socket);
    socket.on('close', () => this.#sockets.delete(socket));
    return socket;
  }
}

/**
 * Converts the source address of a datagram or stream. Removes the zone (`fe80::1%eth0`), which is not part of an address on the wire, and
 * converts IPv4-mapped addresses to IPv4. Addresses that members announce are not converted.
 */
function toAddress(ip: string, port: number): Address | undefined {
  const addr = parseIp(ip.split('%')[0] ?? '');
  return addr === undefined ? undefined : { addr: unmapIpv4(addr), port };
}

async function listen(host: string, port: number): Promise<Server> {
  const server = createServer({ allowHalfOpen: true });
  await once(server.listen({ host, port }), 'listening');
  return server;
}

function bindUdp(address: string, port: number): Promise<UdpSocket> {
  const socket = createSocket({ type: address.includes(':') ? 'udp6' : 'udp4', lookup: skipLookup });
  return new Promise((resolve, reject) => {
    socket.once('error', reject);
    socket.bind({ address, port }, () => {
      socket.removeListener('error', reject);
      growReceiveBuffer(socket);
      resolve(socket);
    });
  });
}

/**
 * Replaces the DNS lookup of the datagram socket, and returns the address unchanged. Datagrams are sent only to IP addresses, so no lookup
 * is necessary. The lookups would use a tenth of the CPU time of an idle node.
 */
function skipLookup(
  address: string,
  _options: unknown,
  found: (error: null, address: string, family: number) => void,
): void {
  found(null, address, address.includes(':') ? 6 : 4);
}

/**
 * Enlarges the receive buffer, which keeps the datagrams that arrive while this process is suspended. Some hosts allow only a smaller
 * buffer.
 */
function growReceiveBuffer(socket: UdpSocket): void {
  for (let bytes = receiveBufferBytes; bytes >= receiveBufferMinBytes; bytes >>= 1) {
    try {
      socket.setRecvBufferSize(bytes);
      return;
    } catch {
      // The host rejected this size. It may allow half of it.
    }
  }
}
