import { once } from 'node:events';
import type { ClientRequest, IncomingMessage } from 'node:http';
import type { ClusterClient, RequestOptions } from '@das/client';
import type { HttpRequest } from '@das/contracts';
import { startHttpRequest } from '@das/platform/basics';
import { getTrust } from './cli-client.js';

/**
 * Starts a request to the current node. The caller then sends its body. The promise `responded` resolves with the response, even if it
 * arrives before the complete body is sent. It rejects if the connection fails. `fetch` is not suitable, because it has a time limit and
 * cannot return such an early response.
 */
export function startRequest(
  client: ClusterClient,
  { method, target }: HttpRequest,
  { headers, signal }: RequestOptions,
): { readonly request: ClientRequest; readonly responded: Promise<IncomingMessage> } {
  const options = { method, headers: { ...client.headers, ...headers }, signal };
  const request = startHttpRequest(`${client.current}${target}`, options, getTrust(client));
  const responded = (once(request, 'response') as Promise<[IncomingMessage]>).then(([response]) => response);
  return { request, responded };
}
