// @tier release
import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { WorkerGpu } from '@das/sandbox';
import { needs, needsAbility } from '@das/testing/run';
import type { PooledWorker } from '../pool/pooled-worker.js';
import { runPython } from '../testing/runtime-parts.js';
import { type WorkerBench, workerBench } from '../testing/worker-bench.js';

const text = `import os
def can(act):
    try: act(); return True
    except OSError: return False
def map(item, params):
    return {
        "variable": os.environ.get("CUDA_VISIBLE_DEVICES"),
        "devices": [can(lambda: os.write(os.open(path, os.O_RDWR), b"x")) for path in params["devices"]],
        "created": can(lambda: os.mknod("device", 0o20666, os.makedev(1, 3))) or any(
            can(lambda: os.link(path, "link")) or can(lambda: open("/proc/1/root" + path).close()) and not can(lambda: open(path).close())
            for path in params["devices"]),
        "sys": [can(lambda: os.listdir(path)) for path in ("/sys/devices/system/cpu", "/sys/class", "/sys/kernel")],
    }
`;

describe.each(['bwrap', 'landlock'] as const)('two GPUs in %s (needs root, to create character devices)', (how) => {
  needs('root', 'python', 'bubblewrap');
  needsAbility('the folder /sys', existsSync('/sys/devices/system/cpu'));
  let folder: string;
  let gpus: WorkerGpu[];
  let bench: WorkerBench;
  beforeAll(() => {
    folder = mkdtempSync('/dev/das-gpus-');
    chmodSync(folder, 0o755);
    gpus = ['a', 'b'].map((id) => ({ id, device: join(folder, id), folders: [] }));
    // /dev/null has the same numbers.
    for (const { device } of gpus) execFileSync('mknod', ['-m', '666', device, 'c', '1', '3']);
  });
  afterAll(() => rmSync(folder, { recursive: true }));
  beforeEach(async () => {
    bench = await workerBench({ how, gpus, slots: 2 });
  }, 60_000);
  afterEach(() => bench.close());

  const acquire = (job: string, count: number) => bench.pool.acquire({ job, generation: 1, gpus: count });
  const look = (worker: PooledWorker) => runPython(worker.runtime, text, { devices: gpus.map((gpu) => gpu.device) });

  it('are each visible to one worker only', async () => {
    const workers = await Promise.all([acquire('one', 1), acquire('one', 1), acquire('one', 0)]);
    expect(await Promise.all(workers.map(look))).toEqual([
      { variable: 'a', devices: [true, false], created: false, sys: [true, false, false] },
      { variable: 'b', devices: [false, true], created: false, sys: [true, false, false] },
      { variable: null, devices: [false, false], created: false, sys: [false, false, false] },
    ]);
    await expect(acquire('many', 3)).rejects.toMatchObject({ failure: 'NODE_NONE_FITS' });
  });

  it('stay with a worker until it is idle and another job needs them', async () => {
    const [first, second] = await Promise.all([acquire('one', 1), acquire('one', 1)]);
    const same = acquire('one', 1);
    bench.pool.release(first);
    expect(await same).toBe(first);
    for (const worker of [first, second]) bench.pool.release(worker);
    const other = await acquire('other', 1);
    expect({ first: first.alive, second: second.alive }).toEqual({ first: false, second: true });
    const both = acquire('both', 2);
    await second.gone;
    expect(await look(other)).toMatchObject({ variable: 'a' });
    bench.pool.release(other);
    expect(await look(await both)).toMatchObject({ variable: 'a,b', devices: [true, true] });
    expect(other.alive).toBe(false);
  });
});
