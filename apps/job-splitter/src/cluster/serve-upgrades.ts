import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/**
 * Passes the upgrades of all targets with this prefix to `accept`, as paused sockets. Call it before TLS is put in front of the server.
 * Java and curl offer HTTP/2 as an upgrade of an ordinary request. Node.js would drop such a request now, so it is parsed again without
 * the offer, as the last one of its connection.
 */
export function serveUpgrades(server: Server, prefix: string, accept: (target: string, socket: Socket) => void): void {
  const listeners = server.listeners('connection') as ((socket: Socket) => void)[];
  const responses = new WeakMap<Socket, ServerResponse>();
  const upgraded = new WeakSet<Socket>();
  server.on('request', ({ socket }: IncomingMessage, response: ServerResponse) => responses.set(socket, response));
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    // A pipelined upgrade would take the connection away from an open response.
    if (upgraded.has(socket) || responses.get(socket)?.writableFinished === false) return void socket.destroy();
    upgraded.add(socket.on('error', () => socket.destroy()));
    socket.unshift(head);
    if (request.url?.startsWith(prefix)) return accept(request.url, socket);
    socket.unshift(formatWithoutUpgrade(request), 'latin1');
    for (const listener of listeners) listener.call(server, socket);
  });
}

function formatWithoutUpgrade({ method, url, httpVersion, rawHeaders }: IncomingMessage): string {
  const fields = rawHeaders.flatMap((name, at) =>
    at % 2 === 1 || /^(upgrade|connection)$/i.test(name) ? [] : `${name}: ${rawHeaders[at + 1]}\r\n`,
  );
  return `${method} ${url} HTTP/${httpVersion}\r\n${fields.join('')}Connection: close\r\n\r\n`;
}
