// @tier release
import { readFileSync, readdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { api } from '@das/contracts';
import { needs } from '@das/testing/run';
import { dasProgram, until, waitForEnd } from '../../support/harness.js';
import { serversForTests, testMs } from './servers.js';

describe('the machine of the submitter is one of three servers, and loses power', () => {
  needs('fuse');
  const withServers = serversForTests();

  it(
    'a sandbox job completes without it, and a job on a copy waits for its boot',
    () =>
      withServers(async (servers) => {
        // The disk is the home of the submitter. The other machines do not see it.
        const disk = dirname(servers.site.getHome('node-1'));
        const home = disk.replace(/^\/proc\/\d+\/root/, '');
        const das = `das() { "${process.execPath}" "${dasProgram}" "$@"; }`;
        const type = (line: string) =>
          servers.site.run('node-1', ['env', `HOME=${home}`, 'bash', '-c', `${das}; mkdir -p ~/p; cd ~/p; ${line}`]);
        const submit = async (flags: string): Promise<string> =>
          /^j-\w+$/m.exec(await type(`das run --detach --node node-2 --files input ${flags}`))![0];

        // The drained node starts neither job before the power cut.
        const rest = servers.rest('node-2');
        await rest.call(api.drainNode, { node: 'node-2' });
        await type('echo kept > input; sync -f input');
        const onCopy = await submit(`--no-sandbox --command 'tee output < {}'`);
        const inSandbox = await submit(`--sandbox --command 'cat {}'`);
        await servers.cutPower('node-1');
        await servers.ask('node-2', (one) => one.call(api.resumeNode, { node: 'node-2' }));

        const readState = async (job: string) => (await servers.ask('node-2', (one) => one.view(job))).state;
        await until('the sandbox job succeeds', async () => (await readState(inSandbox)) === 'succeeded', 240_000);
        const readJob = async (): Promise<string> => {
          const { ended, out } = servers.das('node-2', 'job', onCopy);
          return ended.then(out);
        };
        await until('the other job waits', async () => /waiting for files/i.test(await readJob()), 240_000);

        await servers.site.network.heal();
        servers.boot('node-1');
        await servers.waitUntilComplete();
        expect(await type(`das results ${onCopy}`)).toContain('kept');
        expect(await waitForEnd(rest, onCopy)).toMatchObject({ state: 'succeeded' });
        expect(readdirSync(join(disk, 'p')).sort()).toEqual(['input', 'output']);
        expect(readFileSync(join(disk, 'p/output'), 'utf8')).toBe('kept\n');
      }),
    testMs,
  );
});
