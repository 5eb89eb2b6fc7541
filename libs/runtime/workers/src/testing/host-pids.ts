import { readFileSync, readdirSync, readlinkSync } from 'node:fs';

const space = (pid: string | number): string | undefined => {
  try {
    return readlinkSync(`/proc/${pid}/ns/pid`);
  } catch {
    return undefined;
  }
};

/**
 * Translates process IDs from the PID namespace of the process `pid` to process IDs of the host. If `pid` is in the namespace of this
 * process, returns them unchanged.
 */
export function hostPids(pid: number, inner: readonly number[]): number[] {
  const own = space(pid);
  if (own === space('self')) return [...inner];
  const numbers = new Map<number, number>();
  for (const name of readdirSync('/proc')) {
    if (!/^\d+$/.test(name) || space(name) !== own) continue;
    const seen = /^NSpid:.*\s(\d+)$/m.exec(readFileSync(`/proc/${name}/status`, 'utf8'))?.[1];
    numbers.set(Number(seen), Number(name));
  }
  return inner.map((number) => numbers.get(number) ?? 0);
}
