// @tier ci
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { on, once } from 'node:events';
import { accessSync, constants, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs, needsAbility } from '@das/testing/run';
import { reaperPath } from '@das/sandbox';
import { at3, startLimitedWorker, plainCommand, shellAt3 } from '../testing/limited.js';
import { workerBench } from '../testing/worker-bench.js';

const mib = 1024 * 1024;
const isWritable = (path: string): boolean => {
  try {
    accessSync(path, constants.W_OK);
    return true;
  } catch {
    return false;
  }
};
/** Only root can create cgroups, and only if they are writable. In containers, they are usually read-only. */
const canMake = process.getuid?.() === 0 && isWritable('/sys/fs/cgroup');

/** Returns the cgroups that the reapers of a process have created. `find` exits with 1 if the cgroup of another test disappears. */
const findGroups = (executor: number): string[] =>
  spawnSync('find', ['/sys/fs/cgroup', '-maxdepth', '12', '-type', 'd', '-regex', `.*/das-${executor}\\(/.*\\)?`])
    .stdout.toString()
    .split('\n')
    .filter((path) => path !== '');
const groupsOfWorker = (pid: number): string[] => findGroups(process.pid).filter((path) => path.endsWith(`/${pid}`));

function readLimit(pid: number, ...files: string[]): number {
  for (const path of groupsOfWorker(pid))
    for (const file of files)
      try {
        return Number(readFileSync(join(path, file), 'utf8'));
      } catch {
        // This cgroup does not have the file. The file names differ between the two versions of cgroups. In version 1, each resource also
        // has its own cgroup.
      }
  return Number.NaN;
}

describe('cgroups', () => {
  needs('python');
  needsAbility('writable cgroups', canMake);

  it('can limit memory and the number of processes', async () => {
    const bench = await workerBench();
    try {
      expect(bench.reaper.cgroupLimits).toEqual(['memory', 'processes']);
    } finally {
      await bench.close();
    }
  });

  it.each(['fork', 'bwrap'] as const)(
    'limit a worker (%s) together with its child processes, and are removed with it',
    async (how) => {
      const jobs = await startLimitedWorker(how);
      try {
        const hungry = '["python3", "-c", "import time; x = bytearray(60 << 20); time.sleep(0.5)"]';
        await jobs.ran(at3(`[p.wait() for p in [subprocess.Popen(${hungry}) for _ in range(6)]]`), {
          memoryBytes: 128 * mib,
          processes: 100,
        });
        const { pid } = jobs.last.process;
        expect(readLimit(pid, 'memory.limit_in_bytes', 'memory.max')).toBe(144 * mib);
        // The parent group limits all workers of the node together.
        expect(readLimit(pid, '../memory.limit_in_bytes', '../memory.max')).toBe(4112 * mib);
        expect(readLimit(pid, 'pids.max')).toBe(104);
        expect((await jobs.last.readLimitHits()).memory).toBe(true);
        // The second call does not report limits that the first call has reported.
        expect((await jobs.last.readLimitHits()).memory).toBe(false);
        jobs.last.kill();
        await jobs.last.gone;
        expect(groupsOfWorker(pid)).toEqual([]);
      } finally {
        await jobs.close();
      }
      expect(findGroups(process.pid)).toEqual([]);
    },
    60_000,
  );

  it('explain why a command was killed', async () => {
    const jobs = await startLimitedWorker('fork');
    try {
      const many =
        'for n in 1 2 3 4 5 6; do head -c 80000000 /dev/zero | tail -n 1 >/dev/null & done; wait; kill -9 $$';
      const { failures } = await jobs.ran(shellAt3(many), { memoryBytes: 128 * mib }, plainCommand);
      expect(failures).toMatchObject([{ item: 3, unexplained: true }]);
      expect((await jobs.last.readLimitHits()).memory).toBe(true);
    } finally {
      await jobs.close();
    }
  });

  it('are removed with their processes after an executor and its reaper were killed', async () => {
    const folder = createTestFolder();
    // Simulates an executor that is killed together with its reaper. The reaper has created a cgroup for a process.
    const lost = spawn(
      '/bin/sh',
      [
        '-c',
        `exec 3>&1; sleep 300 & pid=$!; { echo "{\\"watch\\": $pid, \\"uid\\": null, \\"folder\\": \\"${folder}/w-x\\", \\"mark\\": \\"m\\", \\"limits\\": {\\"memoryBytes\\": 99999999, \\"processes\\": 9}}"; echo "{\\"limitHits\\": $pid}"; cat; } | /usr/bin/python3 -I -S ${reaperPath} 64000 1 ${folder}`,
      ],
      { stdio: ['pipe', 'pipe', 'inherit'], detached: true },
    );
    try {
      for await (const [replies] of on(lost.stdout, 'data')) if (String(replies).includes('limitHits')) break;
      const [left] = findGroups(lost.pid ?? 0);
      expect(left).toBeDefined();
      killGroup(lost);
      // Once the process is reaped, the reaper of another test can remove its cgroups.
      expect(findGroups(lost.pid ?? 0)).not.toEqual([]);
      await once(lost, 'exit');
      const jobs = await startLimitedWorker('exec');
      await jobs.close();
      expect(findGroups(lost.pid ?? 0)).toEqual([]);
    } finally {
      killGroup(lost);
    }
  });
});

function killGroup({ pid }: ChildProcess): void {
  try {
    process.kill(-pid!, 'SIGKILL');
  } catch {
    // The processes have already exited.
  }
}
