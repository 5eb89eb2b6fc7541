import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createWheel } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { needsCluster, writeFiles } from '../../support/harness.js';
import { Site, root } from '../network/site.js';

// An empty module can be imported, so a lost file changes the result and causes no error.
const main = `import helper, tiny_das
def map(file): return [getattr(helper, 'VALUE', 0), getattr(tiny_das, 'ANSWER', 0), open(file).read().count('x')]`;

/** The result of {@link PowerMachine.job}. */
export const jobResult = /\[7, ?42, ?2000000\]/;

interface PowerMachine {
  site: Site;
  /** The arguments of `das` for a job that uses the caches of code, packages and input files. */
  job: string[];
}

/** Resolves with the ID of the job when the cluster has acknowledged it. */
export async function submitJob({ site, job }: PowerMachine): Promise<string> {
  return /^\S+$/m.exec(await site.das(...job, '--detach'))![0];
}

/** Gives each test the host {@link root} with an empty disk, and the host `worker`. */
export function machineForTests(): PowerMachine {
  needs('mount', 'loop', 'ext4', 'tun', 'iproute', 'pip');
  needsCluster();
  const machine = {} as PowerMachine;
  beforeEach(async () => {
    const folder = createTestFolder();
    const wheels = join(folder, 'wheels');
    chmodSync(folder, 0o711);
    mkdirSync(wheels);
    createWheel(wheels);
    await writeFiles(join(folder, 'app'), {
      'main.py': main,
      'helper.py': 'VALUE = 7',
      'requirements.txt': 'tiny-das',
    });
    writeFileSync(join(folder, 'input.txt'), 'x'.repeat(2_000_000));
    machine.job = ['run', '--sandbox', join(folder, 'app'), '--files', join(folder, 'input.txt')];
    machine.site = await Site.of([root, 'worker'], { DAS_PIP_SOURCE: wheels }, [root]);
  });
  afterEach(() => machine.site.remove(), 120_000);
  return machine;
}
