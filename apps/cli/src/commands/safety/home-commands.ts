import type { GlobalOptions } from '../../client/endpoint.js';
import { UsageError } from '../../core/parse.js';

/** The commands and groups of commands that work on the files and processes of this machine. */
const homeCommands = /^(up|down|alloc|service|node replace|cluster (restart|backup|restore|rotate-keys all))( |$)/;

/** @throws UsageError if the command `path` would change the local cluster, although the user has named another one. */
export function checkUrlApplies(path: string, { url }: GlobalOptions): void {
  if (url === undefined || !homeCommands.test(path)) return;
  throw new UsageError(`das ${path} works on a home, not on a URL`, {
    field: '--url',
    hint: 'run it without --url, on the machine of that cluster',
  });
}
