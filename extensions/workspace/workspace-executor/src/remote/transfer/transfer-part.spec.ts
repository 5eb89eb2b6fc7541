import { readdirSync } from 'node:fs';
import { closeMachines } from '../../testing/machines.js';
import { type TransferJob, createTransferHost } from '../../testing/transfer-host.js';

afterEach(closeMachines);

const script = (text: string): string => `echo '${text}' >run; chmod +x run`;
const old = "touch -d '2001-02-03 04:05:06.123456789'";

it.each<[string, TransferJob?, string[]?]>([
  ['tr a-z A-Z <{} >{.}.out'],
  ['mkdir -p out/{.}/deep; cp {} out/{.}/deep/; : >out/{.}/empty'],
  ['cat {} >out/{#}', { setup: 'mkdir out; echo 1 >out/other' }],
  ['sed -i s/t/T/ {}; echo more >>{}'],
  ['cp -p {} {}.copy; stat -c "%a %Y" {}', { setup: `chmod 751 a.txt; ${old} *.txt` }],
  ['test -e {}2 || cp -a {} {}2', { setup: `mkdir -p d/e; echo 1 >d/e/.f; chmod 750 d/e; ${old} d/e/.f d/e d` }, ['d']],
  [
    'cat {}_[12]* r{x,y}/{}?',
    { setup: 'mkdir rx ry; for f in s_1.fq s_2.fq rx/s1 ry/s2; do echo $f >$f; done' },
    ['s'],
  ],
  ['cat {}*', { setup: "echo 1 >'[a] {b,c}*.x'" }, ['[a] {b,c}*']],
  ['cp {} {}.2', { setup: String.raw`echo 1 >$'\xe4\nö'` }, ['\udce4\nö']],
  ['./run {}', { setup: `echo 1 | tee a.en.srt b.en.srt; ${script('cat ${1%.*}.en.srt')}` }],
  ['./run {}', { setup: `echo 1 >ref; ${script('cat ref $1 >new-$1')}`, inputs: ['ref'], outputs: ['new-{}'] }],
  ['cd {} && cat ../a.txt x >y', { setup: 'mkdir d; echo 1 >d/x' }, ['d']],
  ['cat {} l/../f; echo 1 >l/{}', { setup: 'mkdir -p d/e; echo 1 >d/f; ln -s d/e l; ln -s l/../f m' }, ['m']],
  ['cat {}; rm -f {}.none', { setup: 'ln -s /etc/passwd p; ln -s /dev/null n; ln -s p.loop p.loop' }, ['p', 'n']],
  ['dd if=ref status=none; sed "1r two" {}; sh -c "cat t*e"', { setup: 'echo 1 | tee ref two three' }],
  ['cat "$IN"/{} ${IN}/x', { setup: 'mkdir in; cp *.txt in; echo 1 >in/x', variables: { IN: 'in' } }],
  ['f {}', { setup: 'echo 1 >ref', variables: { 'BASH_FUNC_f%%': '() { cat ref $1\n}' } }],
  ['sed /x/d {} 2>/dev/null | /usr/bin/awk /t/ | tr / _; echo http://example.org/a'],
  ['f={}; test -e out/$f || echo missing $f', { setup: 'mkdir out; touch out/a.txt' }],
  ['echo $FILES {}', { variables: { FILES: '*.txt' } }, ['x']],
  ['ls -1 | grep {}', {}, ['txt']],
  ['grep -rl {} | sort', {}, ['ject']],
  ['./run {}', { setup: `echo 1 >'[1]_en'; ${script('cat "$1"_en')}`, inputs: ['{}_*'] }, ['[1]']],
  [`perl -e 'print glob("g/*.c"); system("ls", "{}")'`, { setup: 'mkdir d g; touch d/1 g/2.c' }, ['d']],
  ['shopt -s globstar; echo d/**/x; cat s{%}', { setup: 'mkdir -p d/e/f; touch d/e/f/x s1 s2' }],
  ['cat {}', { setup: `printf -- '-----BEGIN PRIVATE KEY-----\\n${'A'.repeat(64)}' >a.key` }],
  ['ls {} | wc -l', { setup: 'mkdir d; cd d; touch $(seq 600)' }, ['d']],
])('gives the output and the files of a serial loop, also in a second run: %s', async (...row) => {
  const [command, job, items = ['a.txt', 'b.txt']] = row;
  const host = await createTransferHost(command, job);
  const serial = await createTransferHost(command, job);
  for (let run = 0; run < 2; run++) {
    expect(serial.loop(items)).toMatchObject({ stderr: '', stdout: await host.run(...items) });
    expect(host.readTree()).toBe(serial.readTree());
  }
});

it.each<[string, string, string?]>([
  ['./run {}', 'moves or deletes a.txt', script('mv $1 ../../away; echo 1 >new')],
  [
    './run {}',
    'writes all.csv, which exists on your machine but was not sent',
    `echo 1 >all.csv; ${script('cat $1 >>all.csv')}`,
  ],
  ['cat {} >>b.txt', 'changes b.txt, which no placeholder names'],
  ['cp -p b.txt {}.t; echo x 1<>b.txt; touch -r {}.t b.txt', 'changes b.txt'],
  ['./run {}', 'a file is missing there: cat: b.txt', script('cat b.txt | wc -l >$1.n')],
  ['cat {} >/dev/full; : >{}.out', 'its disk is full'],
  ['lacking {} 2>&- | sort -o {}', 'empties a file'],
  ['./run {}', 'would replace a file after an error', script('cat b.txt | wc -l >$1')],
  ['echo 1 >app.db-wal; : app.db {}', 'uses the database app.db', 'truncate -s 4096 app.db'],
  [
    'truncate -s 8192 db/{}',
    'the database db/a.txt is in use on your machine',
    'mkdir db; truncate -s 4096 db/a.txt db/a.txt-wal',
  ],
  ['ln {} {}.2', 'creates a hard link'],
  ['sed -i s/a/b/ l; : {}', 'replaces a folder or a link', 'ln -s b.txt l'],
  ['mkfifo {}.pipe', 'leaves a pipe'],
  ['cat {} l', 'reads ~/notes, which other machines may not read', 'ln -s ../notes l'],
  ['cat {} ../n*', 'reads ~, which other machines may not read'],
  ['cat {} l', 'which can contain credentials', 'mkdir ../.ssh; echo 1 >../.ssh/id; ln -s ../.ssh/id l'],
  ['./run {}', 'writes ~/new, which other machines may not change', script('echo 1 >../new')],
  ['./run {}', 'which only your machine may change', script('mkdir .git; echo 1 >.git/config')],
  ['cat {} big', 'names big (8', 'truncate -s 8T big'],
  ...[
    '~/new/x',
    '~bob/x',
    '${HOME%/}/x',
    '; cd',
    '<<E\nopen("/tmp/x")\nE\n',
    '$HOME/x',
    `; bash -eu -c ': $HOME/x'`,
    '--out=/tmp/x',
    '/tmp/$$',
    '/var/tmp/*',
    '/dev/shm/x',
    'http://localhost:80/',
  ].map((word): [string, string] => [`: {} ${word}`, 'would mean something else there']),
])('falls back, and changes nothing: %s: %s', async (...[command, reason, setup = '']) => {
  const host = await createTransferHost(command, { setup });
  const list = (): string => host.shell('find . -type f -printf "%p %s %C@\n"');
  const before = list();
  await expect(host.run('a.txt')).rejects.toThrow(reason);
  expect(list()).toBe(before);
});

it.each(['JAVA_HOME', 'XDG_RUNTIME_DIR'])('falls back if only an item names the withheld variable %s', async (name) => {
  const host = await createTransferHost('eval {}', { variables: { [name]: '/usr/lib', USER: 'ann' } });
  await expect(host.run(`echo rm -rf $${name}/*`)).rejects.toThrow(`uses $${name}`);
  expect(await host.run('echo $USER')).toBe('ann\n');
});

it('fetches a shared file once, and lets no item change the cached one', async () => {
  const host = await createTransferHost('cat ref; test {} = keep || echo bad >ref', { setup: 'echo good >ref' });
  await expect(host.run('spoil')).rejects.toThrow('changes ref');
  for (let run = 0; run < 2; run++) expect(await host.run('keep')).toBe('good\n');
  expect(host.machines.asked.filter((ask) => ask === 'read')).toHaveLength(1);
  host.shell('echo newer >ref');
  expect(await host.run('keep')).toBe('newer\n');
});

it('shows a part only its own files, and sends no folder to a program that reads none', async () => {
  const host = await createTransferHost('mkdir -p out; cut -d . -f 1 {} >out/{}');
  await host.run('a.txt');
  await host.run('b.txt');
  expect(readdirSync(host.copy, { recursive: true }).sort()).toEqual(['b.txt', 'out', 'out/b.txt']);
});

it.each([
  ['grows', 'echo 2 >>out/log', '1\n'],
  ['is replaced', 'test -e done || { echo 22 >new; mv new out/log; touch done; }', '22\n'],
])('sends a named folder in which a file %s meanwhile', async (_, change, expected) => {
  const host = await createTransferHost('grep -rh "" out; : {}', { setup: 'mkdir out; echo 1 >out/log' });
  host.machines.before = async ({ ask }) => void (ask === 'read' && host.shell(change));
  expect(await host.run('x')).toBe(expected);
});

it('is never taken back after its start, and overwrites no edit of the person', async () => {
  const host = await createTransferHost('echo item >{}');
  const { part, complete } = await host.start(['a.txt']);
  part.effects.begin({ runtime: { readPosition: () => ({}) } } as never);
  expect(part.mustStay).toBe(true);
  host.shell('echo person >a.txt');
  await expect(complete()).rejects.toThrow('has changed at the same time');
  expect(host.shell('cat a.txt')).toBe('person\n');
});

it('returns no file of a worker that has died', async () => {
  const host = await createTransferHost('cp {} {}.out');
  const { complete } = await host.start(['a.txt']);
  host.worker.alive = false;
  await expect(complete()).rejects.toThrow('the worker has exited');
});

it('expands no variable that stays on the machine of the submitter, whatever item a host invents', async () => {
  const host = await createTransferHost('{}', { variables: { DAS_TOKEN: 'secret' } });
  await expect(host.run(': /tmp/$DAS_TOKEN')).rejects.toThrow('names /tmp/…,');
});
