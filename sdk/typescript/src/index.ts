/** The package `@das-node/client` in Node.js. Read das.ts first. */
import { Das } from './das.js';
import { openConnection } from './node/node-connection.js';
import type { ConnectOptions } from './types.js';

export * from './common.js';

/**
 * Connects to a cluster. In Node.js, it asks the command `das` for the address, the token and the CA that are not given. That command starts
 * the cluster of this machine if necessary, unless `autoStart` is false or `NODE_ENV` is `production`, and connects it to the `hosts`.
 * @throws NoClusterError if no node responds; ProblemError if the token is wrong.
 */
export async function connect(options: ConnectOptions = {}): Promise<Das> {
  return new Das(await openConnection(options));
}
