import { readFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { tryOr } from '@das/kernel';

/** Returns the number of cores that this process can keep busy. Node.js rounds a quota down, and reads only that of its own group. */
export const countCores = (): number => Math.min(availableParallelism(), Math.ceil(readCpuQuota(readOrEmpty)));

/** Returns the lowest quota of this process's control group and of the groups above it (cores), or Infinity. */
export function readCpuQuota(read: (path: string) => string): number {
  const groups = read('/proc/self/cgroup');
  const version1 = listAncestors(/^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m.exec(groups)?.[1]).map((group) =>
    ['quota', 'period'].map((name) => read(`/sys/fs/cgroup/cpu${group}/cpu.cfs_${name}_us`)),
  );
  const version2 = listAncestors(/^0::(.*)$/m.exec(groups)?.[1]).map((group) =>
    read(`/sys/fs/cgroup${group}/cpu.max`).split(' '),
  );
  // A group without a quota has `-1` or `max`. In a container, only the files of the root group may exist.
  const quotas = [...version1, ...version2].map(([quota, period]) => Number(quota) / Number(period));
  return Math.min(...quotas.filter((cores) => cores > 0));
}

const listAncestors = (group: string | undefined): string[] =>
  group?.split('/').map((_, depth, names) => names.slice(0, depth + 1).join('/')) ?? [];

function readOrEmpty(path: string): string {
  return tryOr(() => readFileSync(path, 'utf8'), '');
}
