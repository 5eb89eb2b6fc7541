// @tier release
// Compares the transfer options with the real GNU parallel, on a host without user namespaces and on a host with a mount.
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { expectSerialVideos, forbidNamespaces, installPrograms } from './plain-hosts.js';
import { SshSite } from './site.js';

needs('ffmpeg', 'python', 'parallel', 'rsync');
const site = new SshSite({ servers: ['lab1', 'mount'] });

const setup = String.raw`mkdir -p in/deep out lib; printf 'b\na\n' >a.txt; printf 'z\ny\nx\n' >b.txt; echo 1 >"it's a.txt"
  echo c >in/c.txt; echo d >in/deep/d.txt; echo ref >ref; echo ia >a.txt.idx; echo ib >b.txt.idx; echo 'X=7' >lib/env
  printf 'a.txt\tb.txt\nb.txt\ta.txt\n' >pairs; printf '#!/bin/sh\ncat ref "$1" >"$1.out"\n' >run; chmod 750 run`;
const lines = String.raw`RUN --trc {.}.out 'sort {} >{.}.out' ::: a.txt b.txt
RUN --transfer wc -l ::: a.txt b.txt
RUN --transfer --cleanup cat ::: *.txt
RUN --transferfile {} --return {}.gz --cleanup gzip -kn ::: a.txt b.txt
RUN --trc {}.1 --return {}.2 'head -n 1 {} >{}.1; tail -n 1 {} >{}.2' ::: a.txt b.txt
RUN --basefile ref --transfer 'cat ref {}' ::: a.txt b.txt
RUN --bf run --bf ref --trc {}.out ./run {} ::: a.txt b.txt
RUN --basefile lib/env '. lib/env; echo $X {}' ::: 1 2
RUN --tf {1} --tf {2} paste {1} {2} ::: a.txt b.txt ::: ref a.txt
RUN --colsep '\t' --tf {1} --tf {2} --return {1.}-{2.} 'cat {1} {2} >{1.}-{2.}' :::: pairs
find in -type f | sort | RUN --trc {.}.up 'tr a-z A-Z <{} >{.}.up'
printf '%s\0' ?.txt | RUN -0 --trc {}.sum 'md5sum {} >{}.sum'
RUN --return {}.txt 'seq {} >{}.txt' ::: 3 5
RUN --trc out/{/} 'mkdir -p out; tac {} >out/{/}' ::: in/c.txt in/deep/d.txt
RUN --transfer --return {} sed -i s/^/x/ ::: a.txt b.txt
RUN --transfer 'find {} -type f | sort' ::: in lib
RUN --return d{} 'mkdir -p d{}/e; echo {} >d{}/e/f' ::: 1 2
RUN --tag --tf {} --tf {}.idx 'f={}; cat $f $f.idx' ::: a.txt b.txt
RUN --trc part{#} 'cp {} part{#}; chmod 700 part{#}' ::: a.txt b.txt
export N=1; RUN --env N --transfer 'head -n $N' ::: a.txt b.txt
RUN -I @@ --transferfile @@ --return @@.n 'wc -c <@@ >@@.n' ::: a.txt b.txt
RUN --transfer grep a ::: a.txt b.txt
seq 6 | RUN --pipe -N 2 --basefile ref 'cat ref -'
RUN -N 2 --tf {1} --tf {2} cat ::: a.txt b.txt ref pairs`.split('\n');

/** These commands change or delete their inputs. */
const destructiveLines = String.raw`RUN --transfer --return {.}.n 'wc -l <{} >{.}.n; rm {}' ::: a.txt b.txt
RUN --trc {}.gz gzip -n ::: a.txt b.txt
RUN --trc {.}.done 'mv {} {.}.done; echo more >>{.}.done' ::: a.txt b.txt
RUN --trc {.}.out 'sed -i s/^/x/ {}; cp {} {.}.out' ::: a.txt b.txt
RUN --transfer --cleanup 'echo more >>{}; chmod 600 {}; cat {}; : >{}' ::: a.txt b.txt
RUN --tf {1} --tf {2} 'cat {1} {2}; echo more >>{1}; rm {2}' ::: a.txt b.txt ::: ref pairs
RUN --basefile ref --cleanup 'cat ref; rm ref; echo {}' ::: 1
RUN --transfer 'find {} -type f | sort; rm -r {}' ::: in in lib
RUN --transfer --return {}2 'mv {} {}2' ::: in lib
RUN --transfer --return {} 'mv {} {}.t; tac {}.t >{}; rm {}.t' ::: a.txt b.txt
RUN -N2 --transfer 'sed -i s/^/X/ {} && cat {}' ::: a.txt b.txt
RUN --transfer 'cat {1} {2}; echo gone >{1}' ::: a.txt ::: b.txt
RUN --header : --colsep , --trc {g.}.o 'cat {f} {g} >{g.}.o; : >{g}' ::: f,g a.txt,b.txt
RUN -N2 --bf in --return {//}/{/.}.txt 'sed -i s/^/X/ {}' ::: in/c.txt in/deep/d.txt
RUN --wd . --trc {.}.n 'wc -l <{} >{.}.n; rm -f *.txt' ::: a.txt b.txt`.split('\n');

/** Runs a line in a new folder, and also prints the files that it leaves. */
const runLine = (line: string, runner: string) =>
  site.laptop.shell(`cd $(mktemp -d -p .); ${setup}\n${line.replace('RUN', runner)} && echo succeeded
    (find . -printf '%p %m\n'; find . -type f -exec md5sum {} +) | sort`);

async function runGnuParallel(line: string): Promise<string> {
  await site.getServer('lab1').run('rm -rf ~/*');
  const { stdout, stderr } = await runLine(line, 'parallel --will-cite -k -S 1/lab1');
  expect(stderr).toBe('');
  return stdout;
}

describe('a host without user namespaces', () => {
  beforeAll(async () => {
    const host = site.getServer('lab1');
    installPrograms(`/proc/${host.pid}/root`, 'ffmpeg', 'rsync');
    await host.run(
      'install -d -o bob /home/bob/.cache; mount -t tmpfs -o size=1600m,uid=bob,mode=700 disk /home/bob/.cache',
      'root',
    );
    await forbidNamespaces(host);
  });

  it('converts the videos of docs/index.md', () => expectSerialVideos(site.laptop, 'lab1'), 300_000);

  it.each(lines)('gives the output and the files of GNU parallel: %s', async (line) => {
    const stdout = await runGnuParallel(line);

    expect(await runLine(line, 'das run -S 0/:,1/lab1')).toMatchObject({
      stdout,
      stderr: expect.stringContaining('uses its own programs'),
    });
  });

  it.each(destructiveLines)(
    'keeps the inputs as GNU parallel does, and so does a host with a mount: %s',
    async (line) => {
      const stdout = await runGnuParallel(line);

      expect(await runLine(line, 'das run -S 1/lab1')).toMatchObject({ stdout });
      expect(await runLine(line, 'das run -S 1/mount')).toMatchObject({ stdout });
    },
  );

  it('leaves an item with transferred files to the laptop only if -S lists it', async () => {
    const line = `RUN --transfer 'echo $DAS_NODE localhost; rm {}' ::: a.txt`;
    const failed = await runLine(line, 'das run -S 1/lab1');

    expect(failed).toMatchObject({
      stdout: expect.stringContaining('./a.txt 644'),
      stderr: expect.stringContaining('add -S :'),
    });
    expect((await runLine(line, 'das run -S 1/lab1 -S :')).stdout).toMatch(/^node-1 localhost\nsucceeded\n/);
  });

  it('stops an item at its time limit', async () => {
    const line = `cd videos; das run --host-programs -S 0/:,1/lab1 --timeout 1 ': >{}.half; ${hold}' ::: 1; ls *.half`;

    expect(await site.laptop.shell(line)).toMatchObject({ stdout: '', stderr: expect.stringMatching(/time/) });
    expect(new HeldItems([site.getServer('lab1')]).list()).toEqual([]);
  });

  it.each([
    ['its disk is full', 'head -c $SIZE /dev/zero 2>/dev/null >{}.out; :'],
    ['names large', 'ls large >{}.out'],
  ])('leaves the items to the laptop, with a note: %s', async (note, command) => {
    const { laptop } = site;
    const held = new HeldItems([laptop]);
    const local = `SIZE=2G; if [ $DAS_NODE = node-1 ]; then SIZE=4; ${hold} fi;`;
    const job = laptop.start(`rm -rf full; mkdir -p full/large; cd full; truncate -s 1G large/{1,2}
      das run --host-programs -S 1/lab1 '${local} ${command}' ::: 1 2 3 && stat -c %s *.out`);
    await until('the host has given up', async () => (await laptop.shell('das job last')).stdout.includes(note));

    expect(await held.releaseUntil(job.ended)).toMatchObject({
      stdout: '4\n4\n4\n',
      stderr: expect.stringContaining(note),
    });
  });
});
