// @tier ci
import { createId } from '@das/platform';
import { runPython } from '../testing/runtime-parts.js';
import { type LaunchMode, type WorkerBench, workerBench } from '../testing/worker-bench.js';

const text = `import os, socket, subprocess, sys
child = 'print(hash("the same text"))'
def map(item):
    return {"pid": os.getpid(), "host": socket.gethostname(), "hash": hash("the same text"), "path": sys.path[0],
        "childHash": int(subprocess.run([sys.executable, "-c", child], capture_output=True).stdout)}
`;
interface Identity {
  readonly pid: number;
  readonly host: string;
  readonly hash: number;
  readonly childHash: number;
  readonly path: string;
}

/** Returns the properties of a new worker, as its script sees them. */
async function identify({ pool }: WorkerBench): Promise<Identity> {
  const worker = await pool.acquire({ job: createId(), generation: 1 });
  const identity = await runPython(worker.runtime, text);
  expect(identity).toMatchObject({ pid: expect.any(Number) });
  worker.kill();
  await worker.gone;
  return identity as Identity;
}

const modes: readonly LaunchMode[] = ['exec', 'fork', 'bwrap', 'bwrap without /proc', 'landlock'];
const hashes = new Set<number>();

describe.each(modes)('workers (%s)', (how) => {
  let seen: Identity[];
  beforeAll(async () => {
    seen = [];
    // Starts two nodes. Each has its own fork server.
    for (const _ of [1, 2]) {
      const bench = await workerBench({ how });
      try {
        for (const __ of [1, 2]) seen.push(await identify(bench));
      } finally {
        await bench.close();
      }
    }
  });

  it('have different process IDs and, with bubblewrap, different host names', () => {
    const distinct = (key: 'pid' | 'host'): number => new Set(seen.map((identity) => identity[key])).size;
    // With bubblewrap, process IDs start at a random number, so two workers can have the same process ID. Without /proc, there are only 256
    // possible start numbers. Two of the four workers then have the same process ID in about 2 of 100 runs.
    expect(distinct('pid')).toBeGreaterThanOrEqual(how === 'bwrap without /proc' ? 2 : 3);
    expect(distinct('host')).toBe(how.startsWith('bwrap') ? 4 : 1);
  });

  it('compute the same hash of a text on every node and in every mode, also in their child processes', () => {
    for (const { hash, childHash } of seen) hashes.add(hash).add(childHash);
    expect(hashes.size).toBe(1);
  });

  it('import no module from the folder to which scripts write', () => {
    expect(seen.map(({ path }) => path)).not.toContain('');
  });
});
