/// <reference types="jest" />
import process from 'node:process';
import { isRunning, until } from '@das/testing';
import { needs } from '@das/testing/run';
import { hostPids } from '../host-pids.js';
import { mapRange, runPart } from '../runtime-parts.js';
import { type LaunchMode, type WorkerBench, uidBase, workerBench } from '../worker-bench.js';
import type { PooledWorker } from '../../pool/pooled-worker.js';

const asRoot = process.getuid?.() === 0;
const python = (text: string) => ({ language: 'python', filename: 'job.py', text }) as const;

/** Defines the tests that a pool of real workers must pass in every launch mode. */
export function testWorkerPool(how: LaunchMode): void {
  let bench: WorkerBench;
  beforeEach(async () => {
    bench = await workerBench({ slots: 2, how });
  });
  afterEach(() => bench?.close());

  const loadWorker = async (job: string, text: string): Promise<PooledWorker> => {
    const worker = await bench.pool.acquire({ job, generation: 1 });
    if (worker.loaded) return worker;
    expect(await worker.runtime.load({ ...python(text), job, node: 'n', params: {} })).toBeUndefined();
    worker.loaded = true;
    return worker;
  };
  /** Returns the result of `map` for item 0. */
  const ask = async <T>(worker: PooledWorker): Promise<T> => {
    const { lines, failures } = await runPart(worker.runtime, mapRange(0, 1));
    expect(failures).toEqual([]);
    return JSON.parse(lines[0] ?? 'null') as T;
  };

  const counting = 'count = 0\ndef map(item):\n    global count\n    count += 1\n    return count\n';

  it('reuses a worker for its own job, and never for another one', async () => {
    const first = await loadWorker('a', counting);
    expect(await ask(first)).toBe(1);
    bench.pool.release(first);
    const again = await loadWorker('a', counting);
    expect(again === first).toBe(true);
    expect(await ask(again)).toBe(2);
    bench.pool.release(again);
    const other = await loadWorker('b', counting);
    expect(other === first).toBe(false);
    expect(await ask(other)).toBe(1);
    const generation = await bench.pool.acquire({ job: 'a', generation: 2 });
    expect(generation).not.toBe(first);
  });

  it('keeps a fresh worker per slot, also if a worker exits', async () => {
    await until(() => bench.pool.size === 2);
    const taken = await bench.pool.acquire({ job: 'a', generation: 1 });
    await until(() => bench.pool.size === 3);
    taken.kill();
    await taken.gone;
    await until(() => bench.pool.size === 2);
  });

  it('keeps fresh workers with network access after the first job that needs one, and gives them to no other job', async () => {
    await until(() => bench.pool.size === 2);
    const first = await bench.pool.acquire({ job: 'a', generation: 1, network: true });
    await until(() => bench.pool.size === 5);
    const others = [
      await bench.pool.acquire({ job: 'b', generation: 1 }),
      await bench.pool.acquire({ job: 'c', generation: 1 }),
    ];
    expect([first, ...others].map(({ network }) => network)).toEqual([true, false, false]);
  });

  it('stops the workers of an ended job', async () => {
    const worker = await loadWorker('a', counting);
    bench.pool.release(worker);
    bench.pool.endJob('a');
    await worker.gone;
    expect(isRunning(worker.process.pid)).toBe(false);
  });

  it('gives each script an empty environment, a private folder, a user and limits', async () => {
    const script = `
import os, resource, das
def map(item):
    limit = lambda which: resource.getrlimit(which)[0]
    open("mine", "w").close()
    return {
        "env": sorted(name for name in os.environ if not name.endswith("_THREADS")), "threads": os.environ["OMP_NUM_THREADS"],
        "home": os.environ["HOME"] == os.getcwd(), "mode": oct(os.stat("mine").st_mode & 0o777),
        "folder": oct(os.stat(".").st_mode & 0o777), "uid": os.getuid(), "gid": os.getgid(), "groups": os.getgroups(),
        "limits": [limit(resource.RLIMIT_CORE), limit(resource.RLIMIT_FSIZE), limit(resource.RLIMIT_NOFILE) > 256, limit(resource.RLIMIT_DATA)],
        "main": __name__, "stdin": os.read(0, 1).decode(), "das": [das.part, das.attempt, das.node],
    }
`;
    const seen = await ask<Record<string, unknown>>(await loadWorker('a', script));
    const java = how === 'landlock' ? ['JAVA_TOOL_OPTIONS'] : [];
    expect(seen).toMatchObject({
      env: [
        'DAS_WORKER',
        'GOMAXPROCS',
        'HOME',
        ...java,
        'LANG',
        'LOKY_MAX_CPU_COUNT',
        'PATH',
        'PYTHONHASHSEED',
        'TMPDIR',
      ],
      threads: '1',
      home: true,
      mode: '0o600',
      folder: '0o700',
      limits: [0, 2 ** 30, true, -1],
      main: 'das_job',
      stdin: '',
      das: ['map:0-1', 1, 'n'],
    });
    if (!asRoot) return;
    expect(seen.uid).toBeGreaterThanOrEqual(uidBase);
    expect({ gid: seen.gid, groups: seen.groups }).toEqual({ gid: seen.uid, groups: [] });
  });

  it('prevents that a worker signals another one or reads its folder', async () => {
    needs('root');
    const victim = await loadWorker('a', 'import os\ndef map(item): return [os.getpid(), os.getcwd()]\n');
    const [, folder] = await ask<[number, string]>(victim);
    const { pid } = victim.process;
    const attack = `
import os
def tried(act):
    try:
        act()
        return "done"
    except OSError as fault:
        return type(fault).__name__
def map(item):
    folders = ${JSON.stringify(how === 'bwrap' ? [bench.folder] : [bench.folder, folder])}
    return [tried(lambda: os.kill(${pid}, 9)), *[tried(lambda: os.listdir(folder)) for folder in folders]]
`;
    const refused =
      how === 'bwrap' ? ['ProcessLookupError', 'FileNotFoundError'] : Array<string>(3).fill('PermissionError');
    expect(await ask(await loadWorker('b', attack))).toEqual(refused);
    expect(victim.alive).toBe(true);
  });

  const leavesChildren = `
import os, subprocess
def map(item):
    inside = subprocess.Popen(["sleep", "1000"])
    outside = subprocess.Popen(["sleep", "1000"], start_new_session=True)
    return [os.getpid(), inside.pid, outside.pid]
`;

  /**
   * Returns a worker that has started child processes. Also returns the process IDs of the worker and these child processes on the host.
   */
  const startsChildren = async (): Promise<[PooledWorker, number[]]> => {
    const worker = await loadWorker('a', leavesChildren);
    return [worker, hostPids(worker.process.pid, await ask<number[]>(worker))];
  };

  it('leaves no process and no folder of an exited worker, also of child processes that left its group', async () => {
    await until(() => bench.pool.size === 2);
    const [worker, pids] = await startsChildren();
    expect(pids.map(isRunning)).toEqual([true, true, true]);
    await until(() => bench.pool.size === 3);
    const before = await bench.folders();
    worker.kill();
    await worker.gone;
    await until(() => !pids.some(isRunning));
    const after = await bench.folders();
    expect(before.length).toBe(3);
    expect(before.filter((name) => !after.includes(name)).length).toBe(1);
  });

  it('leaves no process and no folder when it closes', async () => {
    const [, pids] = await startsChildren();
    const { reaper } = bench;
    await bench.pool.close();
    expect(await bench.folders()).toEqual([]);
    expect(bench.pool.size).toBe(0);
    await reaper.close();
    await until(() => ![...pids, reaper.pid ?? 0].some(isRunning));
  });

  it('leaves no process after the executor was killed, because its reaper stops them', async () => {
    await until(() => bench.pool.size === 2);
    const [, pids] = await startsChildren();
    // A worker that is still starting would write into its folder while the reaper deletes it.
    await until(() => bench.pool.size === 3);
    const folders = await bench.folders();
    // The stdin of the reaper is closed, as if the executor had been killed. The reaper receives no further request.
    await bench.reaper.close();
    await until(() => !pids.some(isRunning));
    // Unlike a killed executor, this process continues. Its pool possibly starts new workers, so the test compares only the old folders.
    const left = await bench.folders();
    expect(folders.filter((folder) => left.includes(folder))).toEqual([]);
  });

  it('replaces a killed reaper, and the new one knows all workers', async () => {
    const [worker, pids] = await startsChildren();
    const killed = bench.reaper.pid ?? 0;
    process.kill(killed, 'SIGKILL');
    await until(() => bench.reaper.pid !== killed);
    worker.kill();
    await worker.gone;
    await until(() => !pids.some(isRunning));
  });

  it('parses a script in a worker that stays fresh', async () => {
    const { functions } = await bench.pool.inspect(python('def map(item): return 1\n'));
    expect(functions?.map).toBe(true);
    const { fault } = await bench.pool.inspect(python('def map(item) return 1\n'));
    expect(fault?.line).toBe(1);
  });
}
