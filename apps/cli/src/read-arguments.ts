import { readFileSync } from 'node:fs';
import { decodeExactly } from '@das/bundles';
import { isSeparator } from './core/syntax/lists.js';

/** Returns the arguments of this process. Node.js replaces bytes that are not UTF-8, so the items after `:::` come from the kernel. */
export function readArguments(): string[] {
  const args = process.argv.slice(2);
  const lists = args.findIndex(isSeparator);
  if (lists < 0 || !args.some((word) => word.includes('\uFFFD'))) return args;
  const exact = decodeExactly(readFileSync('/proc/self/cmdline')).split('\0').slice(0, -1);
  return [...args.slice(0, lists), ...exact.slice(lists - args.length)];
}
