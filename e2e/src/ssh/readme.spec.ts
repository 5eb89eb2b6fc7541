// @tier release
// The commands of the README that need files or further machines. pages/readme.spec.ts runs the others.
import type { Report } from '@das/contracts';
import { needs } from '@das/testing/run';
import { listBlocks, readPage } from '../pages/page.js';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { SshSite } from './site.js';

needs('ffmpeg', 'imagemagick', 'r', 'python');
const site = new SshSite({ servers: ['lab1', 'lab2'] });

const listLines = (section: string): string[] =>
  listBlocks(readPage('README.md', section)).flatMap(({ language, code }) =>
    language === 'sh' ? code.trim().split('\n') : [],
  );
const digestFiles = (folder: string): Promise<string> =>
  site.laptop.run(`cd ${folder}; find . -type f -exec sha256sum {} + | sort`);

describe('"From one machine to two"', () => {
  const [alone, withHosts, ...others] = listLines('From one machine to two');
  const mentioned = [...readPage('README.md', 'From one machine to two').matchAll(/`(das (?:job|node) [^`]*)`/g)];

  beforeAll(() =>
    site.laptop.run(`mkdir videos bin; cd videos
      for n in 1 2 3 4 5 6; do ffmpeg -v error -f lavfi -i testsrc=d=0.$n:s=64x64 -c:v mjpeg $n.mov; done
      cp -r . ../shared; cp -r . ../serial; cd ../serial
      for video in *.mov; do ffmpeg -y -i $video \${video%.mov}.mp4 2>/dev/null; done`),
  );

  it('converts the videos like a serial loop', async () => {
    await site.laptop.run(`cd videos; ${alone}`);

    expect(others).toEqual([]);
    expect(await digestFiles('videos')).toBe(await digestFiles('serial'));
  });

  it('converts them on both hosts too', async () => {
    const { laptop } = site;
    const labs = ['lab1', 'lab2'].map((name) => site.getServer(name));
    // This ffmpeg waits for the test, so that the job cannot end before the hosts have started.
    const waiting = `#!/bin/sh\n${hold.replace('{}', '${3%.mov}')} exec /usr/bin/ffmpeg "$@"`;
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

  it('shows who has converted them, saves a host and removes it', async () => {
    const printed = [];
    for (const [, command] of mentioned) printed.push(await site.laptop.run(command!));

    expect(printed).toEqual([
      expect.stringMatching(/lab1[^]*lab2|lab2[^]*lab1/),
      expect.stringContaining('for all jobs'),
      'removed lab1, and its files on the host',
    ]);
  });
});

it('"Commands and scripts" gives the output and the files of serial loops', async () => {
  const { laptop } = site;
  await laptop.run(`mkdir -p work/in work/out; cd work; echo one >a.txt; echo two >'b c.txt'
    convert -size 8x8 xc:red in/red.png; convert -size 8x8 xc:blue in/blue.png
    echo 'cat(commandArgs(TRUE), "\\n")' >boot.R; printf 'name,age\\nAda,36\\nAlan,41\\n' >people.csv; cp -a . ../loops`);
  const loops = [
    'for text in *.txt; do gzip -k "$text"; done',
    'for name in blue red; do convert in/$name.png out/$name.jpg; done',
    'for size in 20 50; do for noise in 0 0.1; do Rscript boot.R $size $noise; done; done',
    'tail -n +2 people.csv | while IFS=, read -r name age; do echo $name is $age; done',
  ];
  const runAll = async (folder: string, lines: readonly string[]): Promise<string[]> => {
    const printed = [];
    for (const line of lines) printed.push(await laptop.run(`cd ${folder}; ${line}`));
    return [...printed, await digestFiles(folder)];
  };

  expect(await runAll('work', listLines('Commands and scripts'))).toEqual(await runAll('loops', loops));
});
