import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Clock } from '@das/kernel';
import { apiLimits } from '../shared/config.js';

/**
 * Discards the rest of a request body after the response was sent. Otherwise a client that is still sending could not read the response.
 * Closes the connection after `apiLimits.discardMs`.
 */
export function discardRemainingBody(server: Server, clock: Clock): void {
  server.prependListener('request', (request: IncomingMessage, response: ServerResponse) => {
    response.once('finish', () => discard(request, clock));
  });
}

function discard(request: IncomingMessage, clock: Clock): void {
  if (request.complete || request.destroyed) return;
  request.resume();
  const { socket } = request;
  const cancel = clock.callAfter(apiLimits.discardMs, () => request.destroy());
  // Listen to the socket, because the request emits no event if the connection closes after the response.
  socket.once('close', cancel);
  request.once('end', () => {
    cancel();
    socket.off('close', cancel);
  });
}
