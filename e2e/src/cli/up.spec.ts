// @tier release
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { readState } from '@das/cluster-home';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../support/command-line.js';
import { dasProgram, needsCluster, userHome } from '../support/harness.js';

needsCluster();
const folder = createTestFolder();
const das = (args: readonly string[], env: Record<string, string>) =>
  startProcess([process.execPath, dasProgram, ...args], folder, { ...process.env, ...userHome, ...env }).ended;

describe('das up --detach', () => {
  it('prints the complete reason of a failed start, and logs it with a timestamp', async () => {
    const nowhere = { DAS_DATABASE_URL: 'postgres://das:x@127.0.0.1:9/das', DAS_CONNECT_TIMEOUT_MS: '200' };
    const { code, stderr } = await das(['--home', 'failing', 'up', '--detach', '--nodes', '1'], nowhere);
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: expect.stringMatching(/^error: the cluster did not start: .*127\.0\.0\.1:9/m),
    });
    const log = await readFile(join(folder, 'failing/log/supervisor.log'), 'utf8');
    // The variables of the test run begin with DAS_, so they cause warnings.
    const lines = log.replaceAll(/^warning: DAS_\w+ is not a setting.*\n/gm, '');
    expect(lines).toMatch(/^\d{4}-\S+Z {2}starting …\n\d{4}-\S+Z {2}error: /);
  });

  it('starts one node, passes on LD_LIBRARY_PATH, warns of a weaker sandbox, and remembers its settings', async () => {
    const place = createTestFolder();
    await chmod(place, 0o755);
    // Like a program from `module load`, this interpreter starts only with its libraries.
    const python = join(place, 'python');
    await writeFile(python, '#!/bin/sh\ntest -n "$LD_LIBRARY_PATH" && exec /usr/bin/python3 "$@"\n', { mode: 0o755 });
    const own = (args: string[], env = {}) => das(['--home', join(place, 'home'), ...args], env);
    // The folder is not in /tmp, because each worker has its own /tmp.
    const loaded = { LD_LIBRARY_PATH: await mkdtemp('/var/tmp/das-test-') };
    await chmod(loaded.LD_LIBRARY_PATH, 0o755);
    await writeFile(join(loaded.LD_LIBRARY_PATH, 'lib.so'), 'found\n');
    try {
      const first = await own(['up', '--detach'], { ...loaded, DAS_PYTHON: python, DAS_SANDBOX: 'landlock' });
      expect(first.stdout.match(/^node-\d+/gm)).toEqual(['node-1']);
      expect(first.stderr).toContain('warning: scripts run in the weaker sandbox landlock (DAS_SANDBOX=landlock)');
      await own(['down']);
      const second = await own(['up', '--detach'], { ...loaded, DAS_SANDBOX: '' });
      expect(second.stderr).toMatch(/^note: as at the last start: .*DAS_PYTHON=/m);
      expect((await own(['exec', '--sandbox', '--', 'sh', '-c', 'cat "$LD_LIBRARY_PATH/lib.so"'])).stdout).toBe(
        'found\n',
      );
      const { postgres } = (await readState(join(place, 'home')))!;
      expect(await readFile(`/proc/${postgres?.process?.pid}/environ`, 'utf8')).toContain('LD_LIBRARY_PATH=');
    } finally {
      await own(['down']);
      await rm(loaded.LD_LIBRARY_PATH, { recursive: true });
    }
  });
});
