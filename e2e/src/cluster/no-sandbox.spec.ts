// @tier release
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { findProgram } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { runDas } from '../support/command-line.js';
import { script, clusterForTests, until } from '../support/harness.js';

describe('a cluster without a sandbox', () => {
  const running = clusterForTests({ nodes: 1, env: { DAS_SANDBOX: 'none' } });

  it('reports this for every job, including failed jobs, and in the list of jobs', async () => {
    for (const text of ['def map(item): return item\n', 'import none_such\ndef map(item): return item\n']) {
      const { id } = await running.node(1).submit({ code: script(text), input: { range: [0, 3] } });
      expect(await running.waitForEnd(id)).toMatchObject({ sandboxes: ['none'] });
    }
    const { jobs } = await running.node(1).call(api.listJobs, {});
    expect(jobs).toMatchObject([{ sandboxes: ['none'] }, { sandboxes: ['none'] }]);
  });

  it('reports the limits that its cgroups enforce', async () => {
    const cgroupLimits = await until(
      'the first heartbeat has arrived',
      async () => (await running.node(1).nodes())[0]?.cgroupLimits,
    );
    expect(['memory', 'processes']).toEqual(expect.arrayContaining(cgroupLimits));
  });
});

describe('a cluster whose sandbox cannot mount /proc', () => {
  const folder = createTestFolder();
  // A node first tries the sandbox with /proc, which fails in most containers.
  const program = `#!/bin/sh\nmkdir ${folder}/tried 2> /dev/null && exit 1\nexec ${findProgram('bwrap')} "$@"\n`;
  writeFileSync(join(folder, 'bwrap'), program, { mode: 0o755 });
  const running = clusterForTests({ nodes: 1, sandbox: true, env: { PATH: `${folder}:${process.env['PATH']}` } });

  it('warns in each job, and in das doctor', async () => {
    const warning = /on node-1, the sandbox has no \/proc.*systempaths=unconfined/;
    const { stdout, stderr } = await runDas(running, folder, 'run', 'cat <(echo {}) || echo failed', ':::', 'a');
    expect({ stdout, stderr }).toEqual({ stdout: 'failed\n', stderr: expect.stringMatching(warning) });
    expect((await runDas(running, folder, 'doctor')).stdout).toMatch(warning);
  });
});
