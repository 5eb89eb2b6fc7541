/** The package `@das-node/client` in browsers. It has the types of index.ts. */
import { NoClusterError } from '@das/api-client';
import { trimTrailingSlashes } from '@das/kernel';
import { Connection } from './connection.js';
import { Das } from './das.js';
import type { ConnectOptions } from './types.js';

export * from './common.js';

/** The origin of the page or of its worker. Other runtimes have none. */
declare const origin: string | undefined;

/** Connects to a cluster. @throws NoClusterError if no node responds or allows this page; ProblemError if the token is wrong. */
export async function connect(options: ConnectOptions = {}): Promise<Das> {
  const urls = [options.url ?? []].flat().map(trimTrailingSlashes);
  if (urls.length === 0) throw new TypeError('in a browser, `connect` needs the options `url` and `token`');
  // A browser verifies certificates itself, so it cannot use the pin of a token.
  const token = options.token?.replace(/^(das_[\w-]+)\.[\w-]+$/, '$1');
  if (token !== options.token && !urls.every((url) => url.startsWith('https:')))
    throw new TypeError('the token belongs to a cluster with TLS; use https:// in the option `url`');
  try {
    return new Das(await new Connection(urls, { ...options, token }).start());
  } catch (thrown) {
    if (!(thrown instanceof NoClusterError) || typeof origin !== 'string') throw thrown;
    // A browser does not tell a page whether it has blocked a request or the node is down.
    const hint = `if the cluster runs, start its nodes with DAS_CORS_ORIGINS=${origin}`;
    throw new NoClusterError(`${thrown.message}; ${hint}`, { hint });
  }
}
