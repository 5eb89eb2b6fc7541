/* Turns an HTTP connection into a stream of bytes (RFC 9110, section 7.8). */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { type Trust, startHttpRequest } from './request-http.js';

const protocol = 'das-files';
/** Time without any progress after which a try is given up (ms). A firewall may drop packets without a reply. */
const silenceMs = 4_000;

/** Confirms an upgrade to the client. */
export function acceptUpgrade(socket: Duplex): void {
  socket.write(`HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${protocol}\r\n\r\n`);
}

/**
 * Opens a stream whose ends encrypt it themselves, so the server is not verified. A second layer of TLS would double the cost of each byte.
 * So an `https:` address gets a plain request first, which only a proxy refuses.
 * @throws the error of the system, or an Error with the status of the response.
 */
export async function dialUpgrade(url: string, signal?: AbortSignal, tunnel?: Trust['tunnel']): Promise<Socket> {
  const { protocol: scheme, hostname, port, pathname, search } = new URL(url);
  if (scheme !== 'https:') return requestUpgrade(url, signal, tunnel);
  try {
    return await requestUpgrade(`http://${hostname}:${port || 443}${pathname}${search}`, signal, tunnel);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).syscall === 'connect') throw error;
    return requestUpgrade(url, signal, tunnel);
  }
}

function requestUpgrade(url: string, signal: AbortSignal | undefined, tunnel: Trust['tunnel']): Promise<Socket> {
  const options = { headers: { connection: 'upgrade', upgrade: protocol }, timeout: silenceMs, signal };
  const request = startHttpRequest(url, options, { isUnverified: true, tunnel });
  return new Promise((resolve, reject) => {
    request.on('error', reject).on('timeout', () => {
      const syscall = request.socket?.connecting === true ? 'connect' : 'read';
      request.destroy(Object.assign(new Error(`no response within ${silenceMs / 1_000} s`), { syscall }));
    });
    request.on('response', ({ statusCode }) => request.destroy(new Error(`the upgrade got the status ${statusCode}`)));
    request.on('upgrade', (_response, socket, head) => {
      socket
        .setTimeout(0)
        .setNoDelay(true)
        .on('error', () => socket.destroy());
      socket.unshift(head);
      resolve(socket);
    });
    request.end();
  });
}
