// @tier ci
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { SystemClock } from '@das/platform';
import { WorkerReaper } from '@das/sandbox';
import { until } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { uidBase } from '../testing/worker-bench.js';

const mib = 2 ** 20;
const python = '/usr/bin/python3';
const limits = { memoryBytes: 200 * mib, processes: 64, total: { memoryBytes: 200 * mib, diskBytes: mib } };
const grower = `import sys
held = []
for line in sys.stdin:
    held.append(b'1' * (int(line) << 20))
    print(flush=True)`;

/** Starts a process that the reaper watches like a worker. `grow` resolves when it holds this many further MiB. */
async function startWorker(reaper: WorkerReaper, scratch: string, name: string) {
  const child = spawn(python, ['-I', '-S', '-c', grower], { detached: true });
  const pid = child.pid!;
  reaper.watch({ pid, uid: null, folder: join(scratch, `w-${name}`), mark: name, limits });
  await reaper.limitHits(pid);
  const grow = async (mb: number): Promise<void> => {
    child.stdin.write(`${mb}\n`);
    await once(child.stdout, 'data');
  };
  return { child, pid, grow };
}

it('the limit of a node does not count an idle worker, and counts it again as soon as it runs', async () => {
  needs('python');
  const scratch = createTestFolder();
  const reaper = new WorkerReaper(python, uidBase, scratch, { clock: new SystemClock(), onUnbounded: () => undefined });
  try {
    const idle = await startWorker(reaper, scratch, 'idle');
    const running = await startWorker(reaper, scratch, 'running');
    await idle.grow(110);
    const { bytesByPid, isLimitRaised } = await reaper.measure([idle.pid]);
    expect(bytesByPid.get(idle.pid)).toBeGreaterThan(110 * mib);
    expect(isLimitRaised).toBe(true);

    await running.grow(150);

    await until(async () => !(await reaper.measure([])).isLimitRaised && running.child.signalCode === 'SIGKILL');
    expect((await reaper.end(running.pid)).memory).toBeGreaterThan(0);
    expect(idle.child.signalCode).toBeNull();
  } finally {
    await reaper.close();
  }
});
