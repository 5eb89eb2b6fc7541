// @tier ci
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { needs } from '@das/testing/run';
import { StubCluster } from '../../testing/stub-cluster.js';
import { markCommand } from '../syntax/mark-command.js';
import { cutBlocks } from './blocks.js';
import { type Row, groupRows } from './groups.js';
import { cutLines } from './lines.js';

needs('parallel');

const stub = StubCluster.forTests();
/** `_` stands for a space inside a word. */
const split = (line: string): string[] => line.split(' ').map((word) => word.replaceAll('_', ' '));

function runParallel(words: readonly string[], input: string): string {
  writeFileSync(join(stub.cwd, 'in'), input);
  const env = { PATH: '/usr/bin:/bin', HOME: stub.cwd };
  return execFileSync('parallel', ['--will-cite', '-k', ...words], {
    cwd: stub.cwd,
    env,
    input,
    stdio: 'pipe',
  }).toString();
}

describe('--dry-run prints the commands of GNU parallel', () => {
  it.each([
    "echo {.} {/} {//} {/.} {#} ::: d/a.b.c it's a=b é",
    'echo :::: in',
    'echo ::: a b :::',
    'echo ::: a b c :::+ 1 2 ::: x y :::+ 3 4 5',
    '--link echo ::: a b c ::: 1 2',
    '-a in -a in -r echo {2}',
    '-C , echo {2} {-1} {4} {} :::: in',
    '-C [[:space:]]*(,) --trim r echo :::: in',
    '-C , --header : -N2 echo {h} {3} :::: in',
    '--skip-first-line -E END -r echo :::: in',
    '-d , echo ::: a,b c',
    '--arg-sep ,, --arg-file-sep // echo ::: ,, a b //+ in',
    '-n2 echo x{}y {2.} ::: 1 2.a 3',
    '-N2 echo x{}y-{.} {#} {1}{2} ::: 1 2.a 3 ::: a',
    '-n0 echo x{}y ::: 1 2',
    '-L2 -r echo x{} :::: in',
    '-l2 -r echo x{} :::: in',
    '--xargs -L2 echo x{} ::: 1 2 3',
    '-X -n3 echo x{} ::: 1 2 3 4 5 6',
    '-j1 -X echo ::: 1 2 3 4 5',
    '-j150% -m echo ::: 1 2 3 4 5 6 7',
    '-j+2 -X echo ::: 1 2 3 4 5 6 7',
    '-j0 -X echo ::: 1 2 3',
    '-m echo x{} ::: 1 2 3 4 5',
    '-I ,, --er E --bnr B --dnr D --bner R echo ,, E B D R {} {1} {a,,b} ::: d/a.b',
    '-i -r echo {} ::: a',
    '::: a;b c_d ::: e',
  ])('%s', async (line) => {
    const words = ['--dry-run', ...split(line)];
    const expected = runParallel(words, 'h,i\n a , b,\nc \nd\n\nEND\ne');
    const { out } = await stub.das(['run', ...words], { DAS_URL: stub.url, DAS_TOKEN: 't', PATH: '/usr/bin:/bin' });
    expect(out.replaceAll(/ +/g, ' ')).toBe(expected.replaceAll(/ +/g, ' '));
  });
});

describe('the blocks are those of GNU parallel', () => {
  const input = Array.from({ length: 40 }, (_, at) => `${at % 5 === 0 ? '>' : ''}${'x'.repeat((at * 7) % 23)}`).join(
    '\n',
  );
  const vocabulary = { flags: new Map(), isScript: () => false, isProgramFile: () => false, endsFiles: () => false };

  it.each([
    '--pipe',
    '--pipe --block 100',
    '--pipe --block 7',
    '--pipe -N7',
    '--pipe -L3 --block 90',
    '--pipe -L3 -N4',
    '--pipe --block 99 --recend=',
    '--pipe --block 150 --recstart >',
    '--pipe -N2 --recstart > --recend \\n --rrs',
    '--pipe -N9 --header 2 --skip-first-line',
    '--pipe -r',
    '--pipepart -a in --block 100',
    '--pipepart -a in --block 100 --header : --recstart >',
  ])('%s', async (line) => {
    const flags = split(line).flatMap((word) => (word.endsWith('=') ? [word.slice(0, -1), ''] : word));
    const { itemOptions = {} } = markCommand(['run', ...flags, 'cat'], vocabulary).options;
    const chunks = Readable.from(input.match(/[^]{1,11}/g)?.map((text) => Buffer.from(text)) ?? []);
    let text = '';
    for await (const block of cutBlocks(chunks, itemOptions)) text += `${block.toString()}|`;
    expect(text).toBe(runParallel([...flags, 'cat; printf "|"'], input));
  });
});

it('a group that would be too long for a command is cut, with a report', async () => {
  let cuts = 0;
  const onCut = (): void => {
    cuts += 1;
  };
  const room = { bytesPerValue: 50_000, uses: 1, commandBytes: 0, slots: 1, onCut };
  const items: Row[] = [];
  for await (const batch of groupRows([[['a'], ['b'], ['c']]], { groupSize: 3 }, room)) items.push(...batch);
  expect({ items, cuts }).toEqual({ items: [['a', 'b'], ['c']], cuts: 1 });
});

it('a line without an end does not fill the memory', async () => {
  const lines = cutLines(Readable.from([Buffer.alloc(2 ** 20, 'a')]), {});
  await lines.next();
  await expect(lines.next()).rejects.toThrow('is larger than');
});
