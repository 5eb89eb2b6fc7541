// @tier release
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { explainFailures } from '@das/testing/run';
import { until } from '../../support/harness.js';
import { root } from '../network/site.js';
import { jobResult, machineForTests, submitJob } from './power-machine.js';
import { testMs } from './servers.js';

const machine = machineForTests();

it(
  'a power cut at each step of the first start and of each cache loses no job and changes no result',
  async () => {
    const { site } = machine;
    const steps = createTestFolder();
    const stopping = [`STEPS=${steps}`, `NODE_OPTIONS=--import=${join(__dirname, 'stop-at-steps.mjs')}`];
    const up = ['up', '--nodes', '1', '--bind', site.network.address(root)];
    explainFailures(() => `steps: ${readdirSync(steps).join(', ')}`);
    let id: string | undefined;
    let result: string | undefined;
    const bootAndRun = async (isOn: () => boolean): Promise<void> => {
      await site.boot(root, up, stopping).printed(/ready; press/);
      if (isOn()) id ??= await submitJob(machine);
      if (isOn()) result = await site.das('results', id!);
    };

    while (result === undefined) {
      const known = readdirSync(steps).length;
      const isOn = (): boolean => readdirSync(steps).length === known;
      let hasEnded = false;
      const running = bootAndRun(isOn).finally(() => (hasEnded = true));
      await Promise.race([running, until('the next step', async () => hasEnded || !isOn(), testMs)]);
      await site.cutPower(root, 'names');
      await running.catch(() => undefined);
    }

    expect(result).toMatch(jobResult);
    const passed = readdirSync(steps).join('\n');
    for (const name of ['authority.json', 'postgres data', ' b-', ' p-', ' o-']) expect(passed).toContain(name);
    await site.boot(root, up).printed(/ready; press/);
    expect(await site.das('results', id!)).toMatch(jobResult);
  },
  testMs,
);
