import type { Command } from 'commander';
import type { GlobalOptions } from '../../client/endpoint.js';
import { UsageError } from '../../core/parse.js';

/** The commands and groups of commands that work on the files and processes of this machine. */
const homeCommands = ['up', 'down', 'restart', 'backup', 'restore', 'authority', 'server', 'alloc', 'service'];

/** @throws UsageError if a command would change the local cluster, although the user has named another one. */
export function checkUrlApplies(command: Command): void {
  const name = (command.parent?.parent ? command.parent : command).name();
  if (command.optsWithGlobals<GlobalOptions>().url === undefined || !homeCommands.includes(name)) return;
  throw new UsageError(`das ${name} works on a home, not on a URL`, {
    field: '--url',
    hint: 'run it without --url, on the machine of that cluster',
  });
}
