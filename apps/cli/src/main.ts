import { readFileSync } from 'node:fs';
import { decodeExactly } from '@das/bundles';
import { readEnvironment } from '@das/platform/basics';
import { runCli } from './cli.js';
import { isSeparator } from './core/syntax/lists.js';
import { createProcessIo } from './process-io.js';
import { protectStandardStreams } from './standard-streams.js';

/** Returns the arguments of this process. Node.js replaces bytes that are not UTF-8, so the items after `:::` come from the kernel. */
function readArguments(): string[] {
  const args = process.argv.slice(2);
  const lists = args.findIndex(isSeparator);
  if (lists < 0 || !args.some((word) => word.includes('\uFFFD'))) return args;
  const exact = decodeExactly(readFileSync('/proc/self/cmdline')).split('\0').slice(0, -1);
  return [...args.slice(0, lists), ...exact.slice(lists - args.length)];
}

protectStandardStreams();
// If the command never finishes, the process must not report a success. The bundle is CommonJS, which has no top-level `await`.
process.exitCode = 1;
void runCli(readArguments(), createProcessIo(readEnvironment())).then((code) => (process.exitCode = code));
