import type { StdioOptions } from 'node:child_process';
import { openSync, readdirSync } from 'node:fs';
import { tryOr } from '@das/kernel';
import { readDescriptorFlags } from './standard-streams.js';

type Stream = 'ignore' | 'pipe' | number;

/** O_CLOEXEC of Linux, which `fs.constants` lacks. */
const closeOnExec = 0o2_000_000;

/**
 * Returns the streams of a process that outlives this command. Node.js passes on the high descriptors that it has inherited, such as the
 * pipe of `2> >(tee log)`, whose reader would then never end. It cannot close them in a child, so the child gets /dev/null in their places.
 */
export function createDetachedStdio(stdout: Stream, stderr: Stream): StdioOptions {
  const stdio: Stream[] = ['ignore', stdout, stderr];
  const open = tryOr(() => readdirSync('/proc/self/fd'), []).map(Number);
  for (const descriptor of open.filter((one) => one > 2 && isPassedOn(one)))
    stdio[descriptor] = openSync('/dev/null', 'r');
  return Array.from(stdio, (stream: Stream | undefined) => stream ?? 'ignore');
}

function isPassedOn(descriptor: number): boolean {
  const flags = readDescriptorFlags(descriptor);
  return flags !== undefined && (flags & closeOnExec) === 0;
}
