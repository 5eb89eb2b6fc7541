// @tier release
// Counts the requests of items on two machines. The counter runs on the submitter's machine, and both reach it at its address.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import type { Ended } from '../support/command-line.js';
import { readLines } from '../support/processes.js';
import { RemoteSite } from './site.js';

needs('curl');

const site = new RemoteSite();
const log = join(createTestFolder(), 'requests');
const port = 8_099;
let counter: ChildProcess;
let project = 0;

/** Notes each request with the address of its sender. The reply to a URL with a query counts the requests for it. */
const serve = `const counts = {};
require('node:http').createServer((request, response) => {
  require('node:fs').appendFileSync(process.argv[1], parseInt(request.url.slice(1)) + ' ' + request.socket.remoteAddress + '\\n');
  response.end(request.url.includes('?') ? String((counts[request.url] = (counts[request.url] ?? 0) + 1)) : '');
}).listen(${port}, process.argv[2], () => console.log())`;

beforeAll(async () => {
  const { first, firstAddress } = site.machines;
  const [program = '', ...words] = first.enter([process.execPath, '-e', serve, log, firstAddress]);
  counter = spawn(program, words, { stdio: ['ignore', 'pipe', 'inherit'] });
  await once(counter.stdout!, 'data');
});
afterAll(() => (counter.kill(), once(counter, 'exit')));
beforeEach(async () => {
  writeFileSync(log, '');
  await site.run(
    `echo private > ~/notes.txt; mkdir ~/p${(project += 1)}; cd ~/p${project}; echo 'cat ~/notes.txt' > notes.sh`,
  );
});

const getUrl = (): string => `http://${site.machines.firstAddress}:${port}`;
const post = (): string => `curl -sS --noproxy "*" -X POST ${getUrl()}/{}`;
const shell = (line: string): Promise<Ended> => site.terminal.shell(`cd ~/p${project}; ${line}`);
const readRequests = (): string[][] => readLines(log).flatMap((line) => (line === '' ? [] : [line.split(' ')]));
const listItems = (): number[] =>
  readRequests()
    .map(([item]) => Number(item))
    .sort((a, b) => a - b);
const listRemoteItems = (): number[] =>
  readRequests().flatMap(([item, sender]) => (sender === site.machines.firstAddress ? [] : Number(item)));
const count = (items: number): number[] => Array.from({ length: items }, (_, at) => at + 1);

/** A local item takes its time until the other machine has sent `requests`, so that machine takes part however slow it is. */
async function runOnBoth(command: string, items: number, flags = '', requests = 1): Promise<Ended> {
  const release = setInterval(
    () => listRemoteItems().length >= requests && writeFileSync(join(site.home, 'go'), ''),
    50,
  );
  const wait = 'test -e /.das || for i in $(seq 30); do test -e ~/go || sleep .1; done';
  const ended = await shell(`rm -f ~/go; seq ${items} | das run ${flags} '${wait}; ${command}'`);
  clearInterval(release);
  expect(listRemoteItems().length > 0 || ended.stderr).toBe(true);
  return ended;
}

it('items that replace one file send one request each, and all succeed', async () => {
  const ended = await runOnBoth(`${post()}; sleep .2; echo {} > status.txt`, 60);
  expect(listItems()).toEqual(count(60));
  expect(ended).toMatchObject({ code: 0 });
  expect((await shell('ls -A; cat status.txt')).stdout).toMatch(/^notes.sh\nstatus.txt\n\d+\n$/);
});

it('an item that fails remotely after its request is not confirmed at home', async () => {
  const ended = await runOnBoth(`${post()}; sleep .1; echo {}; test $(({} % 3)) != 0`, 48, '', 6);
  expect(listItems()).toEqual(count(48));
  expect(ended.stderr).toMatch(/16 items failed/);
});

it('an item that reads a private file after its request fails, and das retry runs it at home', async () => {
  const ended = await runOnBoth(`${post()}; sleep .1; sh notes.sh > {}.out`, 48);
  expect(listItems()).toEqual(count(48));
  const failed = listRemoteItems();
  expect(failed).toHaveLength(1);
  expect(ended.stderr).toMatch(/reads ~\/notes.txt.*is not repeated[^]*das retry/);
  expect(await shell('das retry last')).toMatchObject({ code: 0 });
  expect(listItems()).toEqual([...count(48), ...failed].sort((a, b) => a - b));
  expect((await shell('cat *.out')).stdout).toBe('private\n'.repeat(48));
});

it('with a retry, such an item runs at home by itself', async () => {
  const ended = await runOnBoth(`${post()}; sh notes.sh`, 12, '--retries 2');
  expect(ended).toMatchObject({ code: 0, stdout: 'private\n'.repeat(12) });
  expect(listItems()).toEqual([...count(12), ...listRemoteItems()].sort((a, b) => a - b));
});

it('an item that reads a private file before its request falls back for free', async () => {
  const line = `seq 4 | das run --node lab-2 --set items-per-part=1 'test {} != 3 || sh notes.sh; ${post()}'`;
  expect((await shell(line)).stderr).toMatch(/reads ~\/notes.txt/);
  expect(listItems()).toEqual([1, 2, 4]);
});

it.each([
  ['with files', '> {}.out; cat {}.out'],
  ['without files', ''],
])('the finished items of a refused part keep their results: commands %s', async (_, output) => {
  const command = `${post()}; test {} != 5 || sh notes.sh >&2; echo {} ${output}`;
  const { stdout } = await shell(`seq 8 | das run --node lab-2 --set items-per-part=8 '${command}'`);
  expect(listItems()).toEqual(count(8));
  expect(stdout.match(/\d+/g)?.map(Number)).toEqual([1, 2, 3, 4, 6, 7, 8]);
});

it.each([
  [
    'f.py',
    () => `import os, urllib.request
def map(n):
    urllib.request.build_opener(urllib.request.ProxyHandler({})).open('${getUrl()}/%s' % n, b'').close()
    if int(n) == 5: open(os.path.expanduser('~/notes.txt')).read()
    return int(n)`,
  ],
  [
    'f.mjs',
    () => `import { readFileSync } from 'node:fs';
export async function map(n) {
  await fetch('${getUrl()}/' + n, { method: 'POST' });
  if (Number(n) === 5) readFileSync(process.env.HOME + '/notes.txt');
  return Number(n);
}`,
  ],
])('the finished items of a refused part keep their results: %s', async (name, toScript) => {
  writeFileSync(join(site.home, `p${project}`, name), toScript());
  const { stderr } = await shell(`seq 8 | das run --node lab-2 --set items-per-part=8 --set retries=0 ${name}`);
  expect(listItems()).toEqual(count(8));
  expect(stderr).toMatch(/7 items succeeded[^]*at: item 5,/);
});

it('a remote worker that is killed repeats no item, and loses only the running one', async () => {
  const command = `${post()}; echo {} > {}.out; test {} != 3 || kill -9 $PPID`;
  await shell(`seq 6 | das run --node lab-2 --set items-per-part=6 '${command}'`);
  expect(listItems()).toEqual(count(6));
  expect((await shell('cat *.out')).stdout).toBe('1\n2\n4\n5\n6\n');
});

it.each([
  ['is killed', '', 'kill -9 $PPID'],
  ['exceeds its timeout', '--timeout 5s', 'sleep 600'],
])('with a retry, only the running item is repeated if a remote worker %s', async (_, flags, end) => {
  const isFirstTry = `test "$(${post()}?${project})" = 1`;
  const command = `if ${isFirstTry} && test {} = 3; then ${end}; fi; echo {}`;
  const ended = await shell(
    `seq 5 | das run --node lab-2 --set retries=1 ${flags} --set items-per-part=5 '${command}'`,
  );
  expect(ended).toMatchObject({ code: 0, stdout: '1\n2\n3\n4\n5\n' });
  expect(listItems()).toEqual([1, 2, 3, 3, 4, 5]);
});

it('after a crash, the items that have changed files before the first request run again for free', async () => {
  const command = `if test {} = 3; then ${post()}; kill -9 $PPID; fi; echo {} > {}.out`;
  await shell(`seq 4 | das run --node lab-2 --set items-per-part=4 '${command}'`);
  expect(listItems()).toEqual([3]);
  expect((await shell('cat *.out')).stdout).toBe('1\n2\n4\n');
});
