// @tier release
// The first program of docs/index.md: no cluster runs, so `Cluster()` starts one with the `das` on the PATH.
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { startProcess } from '../support/command-line.js';
import { addDasToPath } from '../support/das-on-path.js';
import { needsCluster } from '../support/harness.js';
import { pythons, runChecked, sdk } from './pytest.js';

needsCluster();
needs('python');

const squares = `
from das_node import Cluster
with Cluster() as cluster:
    print(list(cluster.map(lambda n: n * n, range(4))))`;

/** Kills the only node while calls with large results are in flight. Its supervisor starts it again. */
const killedNode = `
import json, os, signal, subprocess, time
from das_node import Executor
with Executor(2) as pool:
    status = json.loads(subprocess.run(['das', 'status', '--json'], stdout=subprocess.PIPE).stdout)
    results = pool.map(lambda n: time.sleep(0.1) or bytes([n]) * 200_000, range(40))
    first = next(results)
    os.kill(status['local']['nodes'][0]['process']['pid'], signal.SIGKILL)
    print([first, *results] == [bytes([n]) * 200_000 for n in range(40)])`;

describe('das_node without a running cluster', () => {
  it('starts one, which outlives the program without holding its pipes, and finds its node again after a crash', async () => {
    const folder = createTestFolder();
    const env = {
      PATH: addDasToPath(folder),
      HOME: folder,
      DAS_HOME: join(folder, 'home'),
      DAS_PYTHON: pythons.debian,
      PYTHONPATH: join(sdk, 'src'),
      PYTHONDONTWRITEBYTECODE: '1',
    };
    try {
      const ended = await startProcess(['timeout', '270', pythons.debian, '-c', squares], folder, env).ended;
      expect(ended).toEqual({
        code: 0,
        stdout: '[0, 1, 4, 9]\n',
        stderr: expect.stringContaining('started a cluster'),
      });
      expect(await runChecked(['das', 'nodes'], folder, env)).toContain('alive');
      expect(await runChecked([pythons.debian, '-c', killedNode], folder, env)).toBe('True\n');
    } finally {
      await startProcess(['das', 'down'], folder, env).ended;
    }
  });
});
