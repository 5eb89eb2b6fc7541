import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { Offer, Route } from './core/routes.js';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** The end of a tunnel: the broker, or the REST API of a control node. */
export type Target = 'bus' | 'api';

/** The next step from a relay towards the broker: a neighbour, a connection of SSH, or the broker itself. */
export interface Uplink extends Offer {
  /** Checks the connection, and opens it again if necessary. The relay calls it every {@link relayLimits.beatMs}. */
  check(): void;
  /** Opens a tunnel. `via`: the relays that the tunnel has passed. Rejects if the tunnel is refused or the time is over. */
  open(via: Route, target: Target): Promise<Duplex>;
  /** Returns the reason why the relay has no route through this uplink. */
  describe(): string;
  close(): void;
}

/** The way of a machine that cannot connect to the broker: its neighbours, or a function that creates an uplink. */
export type Via = readonly Address[] | ((onChange: () => void) => Uplink);

export const relayLimits = {
  /** Interval at which a relay repeats its route and checks its uplinks (ms). */
  beatMs: 500,
  /** A neighbour is lost after this many whole intervals without a line. Counting them keeps a pause of this process from losing it. */
  silentBeats: 3,
  /** Time for which changes of the route are collected before it is sent (ms). */
  gatherMs: 50,
  /** Time in which a tunnel must open, or a request must arrive (ms). */
  openMs: 5_000,
  /** Time for which other neighbours are preferred to one that failed to open a tunnel (ms). */
  avoidMs: 5_000,
  /** Maximum size of a line, and of the headers of a request or a response (bytes). The longest route has 2,145 bytes. */
  lineBytes: 4_096,
  /** Maximum number of bytes that a neighbour may send about its route in one interval. */
  beatBytes: 64 * 1_024,
  tunnels: 4_096,
} as const;

/** Returns the host and the port of a URL. */
export function toAddress(url: string, defaultPort: number): Address {
  const { hostname, port } = new URL(url);
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || defaultPort) };
}

/** Copies the bytes of one direction of a tunnel, and closes `to` after `from`. */
export function forward(from: Duplex, to: Duplex): void {
  // Keep-alive probes end a tunnel whose other side has disappeared.
  if (from instanceof Socket) from.setNoDelay(true).setKeepAlive(true, relayLimits.openMs);
  from.pipe(to);
  // After a regular end, the last bytes must still arrive: they can be the error message of the broker.
  from.once('close', () => (from.readableEnded ? to.end(() => to.destroy()) : to.destroy()));
}
