import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { relayLimits } from './uplink.js';

/** Copies the bytes of one direction of a tunnel, and closes `to` after `from`. */
export function forward(from: Duplex, to: Duplex): void {
  // Keep-alive probes end a tunnel whose other side has disappeared.
  if (from instanceof Socket) from.setNoDelay(true).setKeepAlive(true, relayLimits.openMs);
  from.pipe(to);
  // After a regular end, the last bytes must still arrive: they can be the error message of the broker.
  from.once('close', () => (from.readableEnded ? to.end(() => to.destroy()) : to.destroy()));
}
