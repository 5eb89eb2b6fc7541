/** The package `@das-node/client` in Node.js. Read das.ts first. */
import type { HttpInit, Reply } from '@das/api-client';
import { LocalNodes, askDas } from '@das/cluster-home';
import { readEnvironment, requestHttp } from '@das/platform/basics';
import { Connection } from './connection.js';
import { Das } from './das.js';
import { findCluster } from './discovery.js';
import type { ConnectOptions } from './types.js';

export * from './common.js';

/**
 * Connects to a cluster. In Node.js, it asks the command `das` for the address, the token and the CA that are not given. That command starts
 * the cluster of this machine if necessary.
 * @throws NoClusterError if no node responds; ProblemError if the token is wrong.
 */
export async function connect(options: ConnectOptions = {}): Promise<Das> {
  const url = options.url === undefined ? undefined : [options.url].flat().join(',');
  if (url === '') throw new TypeError('the option `url` is empty');
  const env = {
    ...readEnvironment(),
    ...(options.token && { DAS_TOKEN: options.token }),
    ...(url && { DAS_URL: url }),
  };
  const { urls, token, ca, home, processes = {} } = await findCluster(env, options.onNote);
  const listProcesses = async () => (await askDas([`--home=${home}`], env, options.onNote))?.processes ?? {};
  const local = home === undefined ? undefined : new LocalNodes(processes, listProcesses);
  /** `fetch` cannot be given a CA. */
  class NodeConnection extends Connection {
    override request(address: string, init: HttpInit): Promise<Reply> {
      return requestHttp(address, { ...init, ca, plainAgent: local?.agent });
    }

    override close(): Promise<void> {
      return super.close().finally(local?.close);
    }
  }
  const connection = new NodeConnection(urls, { ...options, token, ca });
  try {
    return new Das(await connection.start());
  } catch (thrown) {
    await connection.close();
    throw thrown;
  }
}
