import { buffer } from 'node:stream/consumers';
import { Readable } from 'node:stream';
import { Fault, type OutputPiece } from '@das/contracts';
import { parseJobId } from '@das/kernel';
import { FakeClock } from '@das/testing';
import type { FileStorage } from '../files/file-writer.js';
import { Upload } from '../files/upload.js';
import { SecretMask } from '@das/environments';
import { ItemOutputs, type OutputsContext } from './item-outputs.js';
import { LiveOutput } from './live-output.js';

const mib = 1024 * 1024;
const sha256 = 'a'.repeat(64);

function setUp(more: Partial<OutputsContext> = {}, store?: FileStorage['store']) {
  const seen = { objects: [] as Buffer[], log: '', lost: [] as number[] };
  const keep: FileStorage['store'] = async (bytes) => ({
    sha256,
    bytes: seen.objects.push(await buffer(Readable.from(bytes))),
  });
  const outputs = new ItemOutputs({
    startUpload: () => new Upload((bytes) => (store ?? keep)(bytes, { job: parseJobId('j') })),
    mask: new SecretMask(['hunter22']),
    origin: {},
    live: undefined,
    log: (text) => (seen.log += text),
    logBytesMax: mib,
    findItemText: (item) => ['a.c', '2'][item],
    onLost: (item) => seen.lost.push(item),
    ...more,
  });
  return { outputs, seen };
}

it.each([
  ['text', Buffer.from('ä\n'), 'ä\n'],
  ['a byte order mark', Buffer.from('\ufeffa'), '\ufeffa'],
  ['1 MiB of text', Buffer.alloc(mib, 'a'), 'a'.repeat(mib)],
  ['other bytes', Buffer.of(255), { $bytes: 1, base64: '/w==' }],
  ['NUL', Buffer.of(0), { $bytes: 1, base64: 'AA==' }],
  ['many other bytes', Buffer.alloc(70_000), { $bytes: 70_000, sha256 }],
  ['more text', Buffer.alloc(mib + 1, 'a'), { $bytes: mib + 1, sha256 }],
])('the result has its form for %s, however the bytes arrive', async (_, bytes, stdout) => {
  const { outputs, seen } = setUp();
  for (const piece of [bytes.subarray(0, 1), bytes.subarray(1)]) await outputs.add(0, 'stdout', piece);
  expect(await outputs.take(0, { exitCode: 0 }, false)).toEqual({ stdout, stderr: '', exitCode: 0 });
  expect(seen.objects.map((object) => object.equals(bytes))).toEqual(
    stdout instanceof Object && 'sha256' in stdout ? [true] : [],
  );
});

it('the output of failed items becomes objects before it fills the commit', async () => {
  const { outputs } = setUp();
  const forms = [];
  for (const item of [0, 1]) {
    await outputs.add(item, 'stdout', Buffer.alloc(300_000, 'a'));
    forms.push(typeof (await outputs.take(item, undefined, true)).stdout);
  }
  expect(forms).toEqual(['string', 'object']);
});

it('standard error is masked, and the log gets whole lines with their items', async () => {
  const { outputs, seen } = setUp();
  for (const [item, text] of [
    [0, 'a hun'],
    [1, '1%\r2%\n'],
    [0, 'ter22\nb'],
  ] as const)
    await outputs.add(item, 'stderr', Buffer.from(text));
  await outputs.add(0, 'stdout', Buffer.from('hunter22'));
  expect(await outputs.take(0, undefined, false)).toEqual({ stdout: 'hunter22', stderr: 'a ***\nb' });
  expect(seen.log).toBe('item 2: 1%\ritem 2: 2%\nitem 1 (a.c): a ***\nitem 1 (a.c): b\n');
});

it('a refused object fails its item, and stops a command that keeps writing', async () => {
  const { outputs, seen } = setUp({}, async (bytes) => {
    for await (const _ of bytes) break;
    throw new Fault('OBJECTS_FULL', 'the disk is full');
  });
  for (let count = 0; count < 20 && seen.lost.length === 0; count++) await outputs.add(3, 'stdout', Buffer.alloc(mib));
  expect(seen.lost).toEqual([3]);
  await expect(outputs.take(3, undefined, true)).rejects.toMatchObject({ code: 'OBJECTS_FULL' });
});

describe('live output', () => {
  it('has the position of each piece, and ends with the first lost event', async () => {
    const clock = new FakeClock();
    const sent: OutputPiece[] = [];
    const live = new LiveOutput(clock, (pieces) =>
      sent.push(...pieces) > 2 ? Promise.reject(new Error()) : Promise.resolve(),
    );
    const { outputs } = setUp({ live });
    for (const text of ['ab', 'c', 'd', 'e']) {
      await outputs.add(0, 'stdout', Buffer.from(text));
      clock.advance(100);
      await new Promise(setImmediate);
    }
    expect(sent.map(({ from, base64 }) => [from, atob(base64)])).toEqual([
      [0, 'ab'],
      [2, 'c'],
      [3, 'd'],
    ]);
    expect(await outputs.take(0, undefined, false)).toMatchObject({ stdout: 'abcde' });
  });

  it('delays a command only for a short time', async () => {
    const clock = new FakeClock();
    const { outputs } = setUp({ live: new LiveOutput(clock, () => new Promise(() => undefined)) });
    const waiting = outputs.add(0, 'stdout', Buffer.alloc(300_000));
    clock.advance(2_000);
    await waiting;
    expect(outputs.add(0, 'stdout', Buffer.alloc(300_000))).toBeUndefined();
  });
});
