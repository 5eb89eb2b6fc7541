import { once } from 'node:events';
import { type ClientRequest, type IncomingMessage, request as httpRequest } from 'node:http';
import { request as httpsRequest } from 'node:https';
import type { ClusterClient, RequestOptions } from '@das/client';
import type { HttpRequest } from '@das/contracts';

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
  const url = new URL(`${client.current}${target}`);
  const options = { method, headers: { ...client.headers, ...headers }, signal };
  const request = (url.protocol === 'https:' ? httpsRequest : httpRequest)(url, options);
  const responded = (once(request, 'response') as Promise<[IncomingMessage]>).then(([response]) => response);
  return { request, responded };
}
