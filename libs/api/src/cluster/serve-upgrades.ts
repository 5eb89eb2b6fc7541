import type { IncomingMessage, Server } from 'node:http';
import type { Socket } from 'node:net';

/**
 * Passes the upgrades of all targets with this prefix to `accept`, as paused sockets. Call it before TLS is put in front of the server.
 * Java and curl offer HTTP/2 as an upgrade of an ordinary request. Node.js would drop such a request now, so it is parsed again without
 * the offer.
 */
export function serveUpgrades(server: Server, prefix: string, accept: (target: string, socket: Socket) => void): void {
  const listeners = server.listeners('connection') as ((socket: Socket) => void)[];
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    socket.on('error', () => socket.destroy()).unshift(head);
    if (request.url?.startsWith(prefix)) return accept(request.url, socket);
    socket.unshift(formatWithoutUpgrade(request), 'latin1');
    for (const listener of listeners) listener.call(server, socket);
  });
}

function formatWithoutUpgrade({ method, url, httpVersion, headersDistinct }: IncomingMessage): string {
  const fields = Object.entries(headersDistinct).flatMap(([name, values = []]) =>
    name === 'upgrade' ? [] : values.map((value) => `${name}: ${value}\r\n`),
  );
  return `${method} ${url} HTTP/${httpVersion}\r\n${fields.join('')}\r\n`;
}
