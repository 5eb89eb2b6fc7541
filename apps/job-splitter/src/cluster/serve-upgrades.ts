import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/**
 * Passes the upgrades of all targets with this prefix to `accept`, as paused sockets. Any other request that offers an upgrade, as Java and
 * curl do for HTTP/2, stays an ordinary one.
 */
export function serveUpgrades(server: Server, prefix: string, accept: (target: string, socket: Socket) => void): void {
  const responses = new WeakMap<Socket, ServerResponse>();
  // Nest creates the server, so this option can only be set afterwards.
  Object.assign(server, { shouldUpgradeCallback: ({ url }: IncomingMessage) => url?.startsWith(prefix) === true });
  server.on('request', ({ socket }: IncomingMessage, response: ServerResponse) => responses.set(socket, response));
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    // A pipelined upgrade would take the connection away from an open response.
    if (responses.get(request.socket)?.writableFinished === false) return void socket.destroy();
    socket.on('error', () => socket.destroy()).unshift(head);
    accept(request.url!, socket);
  });
}
