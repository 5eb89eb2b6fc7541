/** The package `@das-node/client` in Node.js. Read das.ts first. */
import { type HttpInit, NoClusterError, type Reply } from '@das/client';
import { readEnvironment, requestHttp } from '@das/platform/basics';
import { resolveEndpoint } from '@das/supervisor';
import { Connection } from './connection.js';
import { Das } from './das.js';
import type { ConnectOptions } from './types.js';

export * from './common.js';

/**
 * Connects to a cluster. In Node.js, it finds the CA, and the address and the token that are not given, as the `das` command does.
 * @throws NoClusterError if no node responds; ProblemError if the token is wrong.
 */
export async function connect(options: ConnectOptions = {}): Promise<Das> {
  const env = { ...readEnvironment(), ...(options.token && { DAS_TOKEN: options.token }) };
  const url = options.url === undefined ? undefined : [options.url].flat().join(',');
  if (url === '') throw new TypeError('the option `url` is empty');
  const { urls, token, home, ca, plainAgent } = await resolveEndpoint({ url }, { env, cwd: process.cwd() });
  if (urls.length === 0) {
    const hint = 'start one with `das up --detach`, run `das login`, or set DAS_URL and DAS_TOKEN';
    throw new NoClusterError(`no cluster runs in ${home?.path}; ${hint}`, { hint });
  }
  /** `fetch` cannot be given a CA. */
  class NodeConnection extends Connection {
    override request(address: string, init: HttpInit): Promise<Reply> {
      return requestHttp(address, { ...init, ca, plainAgent });
    }
  }
  return new Das(await new NodeConnection(urls, { ...options, token, ca }).start());
}
