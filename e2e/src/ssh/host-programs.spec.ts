// @tier release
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
    'converts the videos of docs/index.md like a serial loop, also in a second run',
    () => expectSerialVideos(site.laptop, 'lab1'),
    300_000,
  );

  it('runs a script as its user, with its own paths and the other variables', async () => {
    const line = `mkdir script; cd script; echo 'echo $HOME $(id -un) $SCALE; echo $1 >$OUT/new' >run.sh
      SCALE=2 OUT=$PWD ${onHost} run.sh {} ::: 1; cat new`;

    expect(await site.laptop.run(line)).toBe('/home/bob bob 2\n1');
  });

  it('gives a script the files that it finds by itself, and says once what stays', async () => {
    await site.laptop.run(`mkdir -p sim/lib sim/results sim/data; cd sim; echo X=7 >lib/env; truncate -s 100G data/big
      echo '. lib/env; echo $X >results/$1' >run`);
    const first = await site.laptop.shell(`cd sim; ${onHost} sh run ::: 1`);
    const second = await site.laptop.shell(`cd sim; ${onHost} sh run ::: 2`);
    const failed = await site.laptop.shell(`cd sim; echo 'wc -c data/big' >run; ${onHost} sh run ::: 3`);

    expect(await site.laptop.run('cat sim/results/*')).toBe('7\n7');
    expect(first.stderr).toMatch(/hosts get 2 files .* --include data\n/);
    expect(second.stderr).not.toContain('hosts get');
    expect(failed.stderr).toMatch(/reports a missing file.* --include data\n/);
  });

  it('lets an item change a folder of the host only after the hint was followed', async () => {
    const host = site.getServer('lab1');
    const line = `mkdir -p writes; cd writes; echo 'rm -f ~/results/old; echo $1 >~/results/new' >run; ${onHost}`;
    await host.run('mkdir results; touch results/old');

    const denied = await site.laptop.shell(`${line} sh run ::: 1`);

    expect(denied).toMatchObject({ code: 1, stderr: expect.stringMatching(/Permission denied.*--write FOLDER/s) });
    expect(await host.run('ls results')).toBe('old');
    await site.laptop.run(`${line} --write /home/bob/results sh run ::: 1`);
    await site.laptop.run(`${line} --write ~/results sh run ::: 2`);
    expect(await host.run('cat results/*')).toBe('2');
  });

  it('repeats the items of a refused part only if they have not used the network', async () => {
    const serve = `require('net').createServer((s) => (console.log('request'), s.end())).listen(8099, 'laptop', () => console.log())`;
    const counter = site.laptop.start(`exec node -e "${serve}"`);
    await until('the counter listens', async () => counter.stdout() !== '');
    const run = (first: string) =>
      site.laptop.shell(`mkdir -p sends; cd sends; touch 1 2 3; echo '${first}; test $1 != 2 || rm $1; echo $1' >run
        ${onHost} --set items-per-part=3 bash run ::: 1 2 3`);

    expect(await run('id -un >/dev/null')).toMatchObject({ code: 1, stdout: '1\n3\n' });
    expect(await run('cat </dev/tcp/laptop/8099')).toMatchObject({ stderr: expect.stringContaining('deletes 2') });
    expect(counter.stdout().match(/request/g)).toHaveLength(3);
  });

  it('runs no item without a private file of the project, until one of the two hints was followed', async () => {
    const line = `${onHost} sh merge ::: 1`;
    const { code, stdout, stderr } = await site.laptop
      .shell(`mkdir -p merge/conf; cd merge; echo 'cat conf/*.yaml' >merge
      echo 'a: 1' >conf/a.yaml; echo 'password: x8Kq2mPz71' >conf/db.yaml; ${line}`);
    const [flag, command] = [/--include \S+/, /printf .*/].map((pattern) => pattern.exec(stderr)?.[0]);

    expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
    expect(await site.laptop.run(`cd merge; ${onHost} ${flag} sh merge ::: 1`)).toBe('a: 1\npassword: x8Kq2mPz71');
    expect(await site.laptop.run(`cd merge; ${command}; ${line}`)).toBe('a: 1');
  });

  it('sends the settings next to the package.json of a project without Git', async () => {
    const line = `mkdir -p app/src; cd app; echo {} >package.json; echo tabs >.prettierrc; cd src
      echo 'cat ../.prettierrc 2>/dev/null || echo defaults' >format; ${onHost} sh format ::: 1`;

    expect(await site.laptop.run(line)).toBe('tabs');
  });

  it('has each folder to which a variable leads', async () => {
    const line = `mkdir -p -m 700 vars/work elsewhere; cd vars
      echo 'for d in $OUT $FAR; do o=$(cd $d && pwd); echo rm -rf $o/*; done' >clean
      OUT=$PWD/work FAR=~/elsewhere ${onHost} sh clean ::: 1`;

    expect(await site.laptop.run(line)).toMatch(/^rm -rf \S+\/vars\/work\/\*\nrm -rf \S+\/elsewhere\/\*$/);
  });

  it('prints the variables for data like a serial loop', async () => {
    const variables = 'TMP=work TEMP=300 TMPDIR=work XDG_DATA_HOME=work LD_WINDOW=5';
    const command = 'echo rm -rf $TMP/* $TEMP/* $TMPDIR/* $XDG_DATA_HOME/* $LD_WINDOW/*';
    const setup = `mkdir -p data/work; cd data; touch work/a; export ${variables}`;
    const expected = await site.laptop.run(`${setup}; for n in 1; do ${command} $n; done`);

    expect(await site.laptop.run(`${setup}; ${onHost} '${command} {}' ::: 1`)).toBe(expected);
  });

  it('gives a script a temporary folder of its own, and returns no part that leaves a file there', async () => {
    const setup = `cd data; export TMPDIR=~/data/work; echo 'echo rm -rf $TMPDIR/*; $1 $(mktemp)' >clean`;

    expect(await site.laptop.run(`${setup}; ${onHost} sh clean ::: unlink`)).toMatch(/^rm -rf \/home\/bob\/\S+\/\*$/);
    expect((await site.laptop.shell(`${setup}; ${onHost} sh clean ::: touch`)).stderr).toContain('leaves $TMPDIR/tmp.');
  });

  it('runs no command that names a path of software which its login lacks', async () => {
    const ended = await site.laptop.shell(`cd data; JAVA_HOME=/usr/lib/jvm ${onHost} 'echo $JAVA_HOME/{}' ::: 1`);

    expect(ended).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('lacks $JAVA_HOME') });
  });

  it('keeps text valid if it lacks the locale, and says so once', async () => {
    const line = String.raw`cd data; echo Müller >name; LANG=en_US.UTF-8 ${onHost} "sed -i -E 's/^(..).*/\1/'" ::: name; cat name`;

    const first = await site.laptop.shell(line);

    expect(first).toMatchObject({ stdout: 'Mü\n', stderr: expect.stringContaining('C.UTF-8; sorting can differ') });
    expect((await site.laptop.shell(line)).stderr).not.toContain('sorting');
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

  it('fails an item that moves its input away, and its retry runs on the laptop', async () => {
    const { laptop } = site;
    const held = new HeldItems([laptop, site.getServer('lab1')]);
    const job = laptop.shell(`mkdir moves; cd moves; echo 1 >1; echo 2 >2; echo 'mv $1 /var/tmp/' >move
      das run --host-programs -S 1/lab1 --write /var/tmp '${hold} sh move {}' ::: 1 2`);
    await held.waitOn(job, site.getServer('lab1'));

    expect(await held.releaseUntil(job)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/moves or deletes[^]*run das retry/),
    });
    expect(await held.releaseUntil(laptop.shell('cd moves; das retry last'))).toMatchObject({ code: 0 });
    expect(await laptop.run('cat /var/tmp/[12]')).toBe('1\n2');
  });

  it('repeats a sweep whose outputs no word names, and keeps their old versions', async () => {
    const sweep = `${onHost} sh train {} ::: 1 2`;
    const ended = await site.laptop
      .shell(`mkdir sweep; cd sweep; echo 'mkdir -p runs/$1; echo $RUN $1 >runs/$1/m' >train
      RUN=old ${sweep} && RUN=new ${sweep} && cat runs/*/m`);
    const [, saved] = /the old versions are in\s+(\S+)/.exec(ended.stderr) ?? [];

    expect(ended.stdout).toBe('new 1\nnew 2\n');
    expect(await site.laptop.run(`cat ${saved}/runs/*/m`)).toBe('old 1\nold 2');
  });

  it('starts no further item if an old output has not travelled, and keeps the finished files', async () => {
    const { laptop } = site;
    const ended = await laptop.shell(`cd sweep; echo runs >.dasignore; RUN=kept ${onHost} sh train {} ::: $(seq 50)`);

    expect(ended).toMatchObject({ code: 1, stderr: expect.stringMatching(/das-kept-\S+\/item-1.*--return runs/s) });
    expect(await laptop.run('cd sweep; cat runs/1/m das-kept-*/item-1/runs/1/m')).toBe('new 1\nkept 1');
    expect(await laptop.run('ls sweep/runs')).not.toContain('50');
    expect(await laptop.run(`cd sweep; RUN=last ${onHost} --return runs sh train {} ::: 1; cat runs/1/m`)).toBe(
      'last 1',
    );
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
