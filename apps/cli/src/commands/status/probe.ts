import { once } from 'node:events';
import { connect } from 'node:net';
import type { Reachability } from '../../core/status/facts.js';

/** A machine that accepts no connection within this time is considered off or cut off (ms). The first packet is sent twice by then. */
const connectMs = 3_000;

const reachByError: Readonly<Record<string, Reachability>> = {
  ECONNREFUSED: 'refused',
  ENOTFOUND: 'unknown',
  EAI_AGAIN: 'unknown',
};
const defaultPorts: Readonly<Record<string, number>> = { 'http:': 80, 'https:': 443, 'nats:': 4222, 'tls:': 4222 };

/** Tries to connect to the host and the port of a URL, and sends nothing. Never rejects. */
export async function probe(url: string, stop?: AbortSignal): Promise<Reachability> {
  if (!URL.canParse(url)) return 'unknown';
  const { hostname, port, protocol } = new URL(url);
  const socket = connect({
    host: hostname.replace(/^\[|\]$/g, ''),
    port: Number(port) || (defaultPorts[protocol] ?? 0),
  });
  socket.on('error', () => undefined).setTimeout(connectMs, () => socket.destroy(new Error('timeout')));
  return once(socket, 'connect', { signal: stop })
    .then(
      (): Reachability => 'open',
      ({ code = '' }: NodeJS.ErrnoException) => reachByError[code] ?? 'silent',
    )
    .finally(() => socket.destroy());
}
