// @tier release
import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { serviceNames } from '@das/contracts';
import { createTestFolder } from '@das/testing/folder';
import { startProcess } from '../support/command-line.js';
import { dasProgram, needsCluster, patientDetectors, repository, userHome } from '../support/harness.js';
import { until } from '../support/until.js';

needsCluster();

it.each(serviceNames)(
  'das up and das env name an omitted %s, and a job runs with its replacement',
  async (service) => {
    const folder = createTestFolder();
    const home = join(createTestFolder(), 'home');
    const env = { ...process.env, ...userHome, ...patientDetectors, DAS_HOME: home };
    const startNode = (words: string[], more = {}) =>
      startProcess([process.execPath, ...words], folder, { ...env, ...more });
    const runDas = (words: string[], more = {}) => startNode([dasProgram, ...words], more).ended;
    const settingsFile = join(home, 'node-1.env');
    const stderr = expect.stringMatching(`node-1 runs without ${service}, .*--env-file ${settingsFile} `);
    const others = serviceNames.filter((name) => name !== service).join(',');
    let replacement: ReturnType<typeof startNode> | undefined;
    try {
      expect(await runDas(['up', '--detach'], { DAS_NODE_SERVICES: others })).toMatchObject({ code: 0, stderr });
      const printed = await runDas(['env', '--json']);
      expect(printed).toMatchObject({ code: 0, stderr });
      expect(statSync(settingsFile).mode & 0o777).toBe(0o600);

      replacement = startNode(['--env-file', settingsFile, join(repository, 'apps/node/dist/serve.js'), service]);
      const { DAS_URL } = JSON.parse(printed.stdout) as { DAS_URL: string };
      await until(`${service} is up`, async () => replacement?.stderr().includes(`${service} is up`));
      await until('the node is ready', async () => (await fetch(`${DAS_URL}/health/ready`).catch(() => undefined))?.ok);
      expect(await runDas(['run', 'echo', ':::', 'hello'])).toMatchObject({ code: 0, stdout: 'hello\n' });
    } finally {
      replacement?.child.kill('SIGTERM');
      await replacement?.ended;
      await runDas(['down']);
    }
    expect(existsSync(settingsFile)).toBe(false);
  },
  300_000,
);
