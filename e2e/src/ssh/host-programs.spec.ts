// @tier ci
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { expectSerialVideos, installPrograms, removeFuse } from './plain-hosts.js';
import { SshSite } from './site.js';

needs('ffmpeg', 'python');
const site = new SshSite({ servers: ['lab1'] });
const onHost = 'das run --host-programs -S 0/:,1/lab1';

describe('a host without /dev/fuse', () => {
  beforeAll(async () => {
    await removeFuse(site.getServer('lab1'));
    installPrograms(`/proc/${site.getServer('lab1').pid}/root`, 'ffmpeg');
  });

  it(
    'converts the videos of the README like a serial loop, also in a second run',
    () => expectSerialVideos(site.laptop, 'lab1'),
    300_000,
  );

  it('runs a script as its user, with its own paths and the other variables', async () => {
    const line = `mkdir script; cd script; echo 'echo $HOME $(id -un) $SCALE; echo $1 >$OUT/new' >run.sh
      SCALE=2 OUT=$PWD ${onHost} run.sh {} ::: 1; cat new`;

    expect(await site.laptop.run(line)).toBe('/home/bob bob 2\n1');
  });

  it('finds an included file of the home', async () => {
    const line = `echo mine >.toolrc; cd script; echo 'cat ~/.toolrc' >tool; ${onHost} --include ~/.toolrc sh tool ::: 1`;

    expect(await site.laptop.run(line)).toBe('mine');
  });

  it('fails each item that lacks a program, whatever its exit code is', async () => {
    const lines = ['python3 2>/dev/null | wc -l', 'sh -c "node; :"', 'env gcc | cat', '/usr/bin/jq || :', 'echo fine'];
    await site.laptop.shell(`cd script; ${onHost} --joblog log ::: '${lines.join("' '")}'`);

    expect(await site.laptop.run('cd script; sort -n log | cut -f 7 | xargs')).toBe('Exitval 127 127 127 127 0');
    expect(await site.laptop.run('cd script; das failures last')).toContain('lab1 lacks python3');
  });

  it('leaves an item that moves its input away to the laptop', async () => {
    const { laptop } = site;
    const held = new HeldItems([laptop, site.getServer('lab1')]);
    const job = laptop.shell(`mkdir moves; cd moves; echo 1 >1; echo 2 >2; echo 'mv $1 /var/tmp/' >move
      das run --host-programs -S 1/lab1 '${hold} sh move {}' ::: 1 2`);
    await held.waitOn(job, site.getServer('lab1'));

    expect(await held.releaseUntil(job)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('moves or deletes'),
    });
    expect(await laptop.run('cat /var/tmp/[12]')).toBe('1\n2');
  });

  it('keeps neither a process nor a file of a finished or cancelled job', async () => {
    const { laptop } = site;
    const host = site.getServer('lab1');
    const held = new HeldItems([host]);
    const findContent = async () => (await host.shell('grep -rls content-of-ada .cache/das/ssh/nodes')).stdout;
    await laptop.run(`cd script; seq -f content-of-ada%g 3000 | ${onHost} --pipe wc -l`);
    const job = laptop.shell(`cd script; echo content-of-ada >1; ${onHost} 'cp {} {}.out; setsid ${hold}' ::: 1`);
    await held.waitOn(job, host);
    expect(await findContent()).toContain('/home/ada/script/1.out');

    laptop.signal('SIGTERM', /das\.js run /);
    await job;

    await until('nothing is left', async () => held.list().length === 0 && (await findContent()) === '');
    expect(await laptop.run('ls script')).not.toContain('1.out');
  });
});
