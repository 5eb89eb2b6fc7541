import { readCpuQuota } from './cores.js';

const version1 = (quota: number) => ({ 'cpu/cpu.cfs_quota_us': `${quota}\n`, 'cpu/cpu.cfs_period_us': '100\n' });

it.each<[string, string, Record<string, string>, number]>([
  ['a system without control groups', '', {}, Infinity],
  ['version 1 without a quota', '1:cpu:/', version1(-1), Infinity],
  ['a container with version 1', '2:cpuset:/\n1:cpu,cpuacct:/docker/a', version1(50), 0.5],
  ['a container with version 2', '0::/', { 'cpu.max': '200 100\n' }, 2],
  ['a session in a limited slice', '0::/a/b', { 'a/cpu.max': '150 100\n', 'a/b/cpu.max': 'max 100\n' }, 1.5],
])('reads the CPU quota of %s', (_, groups, files, cores) => {
  const read = (path: string) =>
    path.startsWith('/proc') ? groups : (files[path.replace('/sys/fs/cgroup/', '')] ?? '');
  expect(readCpuQuota(read)).toBe(cores);
});
