// @tier release
// The commands of docs/index.md that need files or further machines. pages/readme.spec.ts runs the others.
import type { Report } from '@das/contracts';
import { needs } from '@das/testing/run';
import { type Step, listSteps, readPage } from '../pages/page.js';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { SshSite } from './site.js';

needs('ffmpeg', 'python');
const site = new SshSite({ servers: ['lab1', 'lab2'] });

const digestFiles = (folder: string): Promise<string> =>
  site.laptop.run(`cd ${folder}; find . -type f -exec sha256sum {} + | sort`);

describe('"Shell"', () => {
  const text = readPage('docs/index.md', 'Shell');
  const [{ command }] = listSteps(text) as [Step];
  /** The command with the two hosts that the text mentions. */
  const withHosts = command.replace('-S lab1', /`(-S [^`]*)`/.exec(text)![1]!);
  const withoutLaptop = command.replace('-S lab1', '-S 0/:,lab1');

  beforeAll(() =>
    site.laptop.run(`mkdir videos bin; cd videos
      for n in 1 2 3 4 5 6; do ffmpeg -v error -f lavfi -i testsrc=d=0.$n:s=64x64 -c:v mjpeg $n.mov; done
      cp -r . ../shared; cp -r . ../serial; cd ../serial
      for video in *.mov; do ffmpeg -y -i $video \${video%.mov}.mp4 2>/dev/null; done`),
  );

  it('converts the videos like a serial loop', async () => {
    await site.laptop.run(`cd videos; ${command}`);

    expect(await digestFiles('videos')).toBe(await digestFiles('serial'));
  });

  it('converts them on the host alone', async () => {
    await site.laptop.run(`cd videos; rm *.mp4; ${withoutLaptop}`);

    expect(await digestFiles('videos')).toBe(await digestFiles('serial'));
  });

  it('converts them on both hosts too', async () => {
    const { laptop } = site;
    const labs = ['lab1', 'lab2'].map((name) => site.getServer(name));
    // This ffmpeg waits for the test, so that the job cannot end before the hosts have started.
    const waiting = `#!/bin/sh\n${hold.replace('{}', '${5%.mov}')} exec /usr/bin/ffmpeg "$@"`;
    await laptop.run(`echo '${waiting}' >bin/ffmpeg; chmod +x bin/ffmpeg`);
    const held = new HeldItems([laptop, ...labs]);
    const job = laptop.shell(`cd shared; PATH=~/bin:$PATH; ${withHosts}`);
    await held.waitOn(job, ...labs);
    // An idle laptop could take the items of the hosts back.
    const listRunners = async (): Promise<string[]> =>
      (JSON.parse(await laptop.run('cd shared; das job last --report --json')) as Report).nodes.flatMap(
        ({ name, items }) => (items > 0 && name.startsWith('lab') ? name : []),
      );
    await until('both hosts have converted a video', async () => {
      for (const lab of labs) if (!(await listRunners()).includes(lab.name)) held.release(lab);
      return (await listRunners()).length === 2;
    });

    expect(await held.releaseUntil(job)).toMatchObject({ code: 0 });
    expect(await digestFiles('shared')).toBe(await digestFiles('serial'));
  }, 300_000);

  it('removes the host', async () => {
    const [, remove] = /`(das node remove [^`]*)`/.exec(text)!;

    expect(await site.laptop.run(remove!)).toBe('removed lab1, and its files on the host');
  });
});
