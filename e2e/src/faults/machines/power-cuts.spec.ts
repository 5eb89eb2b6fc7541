// @tier release
import { dasProgram } from '../../support/harness.js';
import { root } from '../network/site.js';
import { jobResult, machineForTests, submitJob } from './power-machine.js';
import { testMs } from './servers.js';

describe('a power cut', () => {
  const machine = machineForTests();
  const boot = () => machine.site.boot(root, ['up', '--nodes', '1']).printed(/ready; press/);

  it(
    'after the first job of a home loses no result, and changes no later one',
    async () => {
      const { site, job } = machine;
      await boot();
      const id = await submitJob(machine);
      expect(await site.das('results', id)).toMatch(jobResult);
      await site.cutPower(root, 'names');
      await boot();
      expect(await site.das('results', id)).toMatch(jobResult);
      expect(await site.das(...job)).toMatch(jobResult);
    },
    testMs,
  );

  it(
    'does not let a removed node return',
    async () => {
      const { site } = machine;
      await site.up('--nodes', '1');
      await site.join('worker');
      await site.halt('worker');
      await site.das('node', 'remove', 'worker');
      await site.cutPower(root, 'names');
      await boot();
      await expect(site.run('worker', [process.execPath, dasProgram, 'join'])).rejects.toThrow(
        'rejected the credential',
      );
    },
    testMs,
  );
});
