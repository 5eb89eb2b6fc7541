import { PassThrough } from 'node:stream';
import type { WorkSink } from '../ports/work.js';
import { WorkerExitedError } from '../ports/errors.js';
import { FakeProcess } from '../testing/fake-launch.js';
import { createFrame, createJsonFrame, createNumberedFrame } from './frames.js';
import { FramedWorker } from './framed-worker.js';

const tool = Buffer.from('the text of a helper file');
/**
 * Creates a worker without a real process: the test writes its replies. `given` returns how often the helper file was sent to the worker.
 */
function worker(): {
  process: FakeProcess;
  worker: FramedWorker;
  answer: (...chunks: Buffer[]) => void;
  given: () => number;
} {
  const process = new FakeProcess();
  // The channel is a PassThrough, which returns all data that is written to it. The test replaces `write`, so that the worker object does
  // not receive its own requests.
  const received = new PassThrough();
  let given = 0;
  Object.assign(process.channel, { write: (chunk: Buffer) => ((given += Number(chunk.equals(tool))), true) });
  received.on('data', (chunk: Buffer) => process.channel.emit('data', chunk));
  const stateFile = {
    readPosition: () => ({ item: undefined, counter: 0 }),
    confirm: () => undefined,
    readRecords: () => Buffer.alloc(0),
    reset: () => undefined,
    haltPart: () => undefined,
    setLease: () => undefined,
    requestStop: () => undefined,
    mailbox: { post: () => undefined, read: () => '' },
    close: async () => undefined,
  };
  const made = new FramedWorker(process, stateFile, { modules: [] }, () => tool);
  return {
    process,
    worker: made,
    answer: (...chunks) => void received.write(Buffer.concat(chunks)),
    given: () => given,
  };
}
const range = { from: 0, to: 4 };
const mapWork = { kind: 'map' as const, job: 'job', part: '0-4', attempt: 1, range, buckets: 2, items: { base: 0 } };
const mainWork = { kind: 'main' as const, job: 'job', part: 'main:0-1', attempt: 1, range: { from: 0, to: 1 } };
const code = { language: 'python', filename: 'job.py', text: '' } as const;
const script = { ...code, job: 'j', node: 'n', params: {} };

describe('an invalid reply', () => {
  const junk = {
    'is not JSON': createFrame('L', Buffer.from('hello')),
    'has other fields': createJsonFrame('L', { fault: 1 }),
    'is of another type': createJsonFrame('X', { failure: null }),
    'is not a frame': [Buffer.alloc(9, 0xff)],
  };

  it.each(Object.entries(junk))('causes a kill of the worker if it %s', async (_, chunks) => {
    const { process, worker: tampered, answer } = worker();
    answer(...createJsonFrame('R', {}));
    await tampered.ready;
    const loading = tampered.load(script);
    answer(...chunks);
    await expect(loading).rejects.toThrow(WorkerExitedError);
    await expect(loading).rejects.toMatchObject({ exit: { signal: expect.stringMatching(/^protocol fault: /) } });
    expect(process.signals).toContain('SIGKILL');
  });

  it.each([
    ['is not JSON', createFrame('C', Buffer.from('lock'))],
    ['has an invalid name', createJsonFrame('C', { id: 1, op: 'release', name: 'a b' })],
    ['has no valid timeout', createJsonFrame('C', { id: 1, op: 'acquire', name: 'a', ttlMs: 1_000, waitMs: 1e12 })],
  ])('causes a kill of the worker if a lock request %s', async (_, chunks) => {
    const { worker: tampered, answer } = worker();
    answer(...createJsonFrame('R', {}));
    await tampered.ready;
    const run = tampered.run(mainWork, { lock: () => new Promise(() => undefined) } as unknown as WorkSink);
    answer(...chunks);
    const signal = expect.stringMatching(/^protocol fault: /) as unknown;
    expect(await run).toMatchObject({ kind: 'gone', exit: { signal } });
  });

  it('is not the 129th concurrent lock request, which waits for a reply to an earlier one', async () => {
    const { worker: busy, answer } = worker();
    answer(...createJsonFrame('R', {}));
    await busy.ready;
    const replies: Array<() => void> = [];
    const lock = () => new Promise((resolve) => replies.push(() => resolve({ released: true })));
    const run = busy.run(mainWork, { lock } as unknown as WorkSink);
    const requests = Array.from({ length: 200 }, (_, id) => createJsonFrame('C', { id, op: 'release', name: 'a' }));
    answer(...requests.flat(), ...createJsonFrame('X', { items: 1 }));
    while (replies.length < 128) await new Promise(setImmediate);
    expect(replies).toHaveLength(128);
    let end: unknown;
    void run.then((result) => (end = result));
    while (end === undefined) {
      for (const reply of replies.splice(0)) reply();
      await new Promise(setImmediate);
    }
    expect(end).toEqual({ kind: 'ended', items: 1 });
  });

  const createPage = (items: number, lines: string | Buffer): Buffer[] =>
    createNumberedFrame('O', items, Buffer.from(lines));
  it.each([
    ['with more items than lines', createPage(3, '1\n2\n')],
    ['with fewer items than lines', createPage(1, '1\n2\n')],
    ['without a last line end', createPage(2, '1\n\n2')],
    ['without items', createPage(0, '')],
    ['that are not UTF-8', createPage(1, Buffer.from([0x22, 0xff, 0x22, 0x0a]))],
    [
      'in buckets, without items',
      createFrame('Q', Buffer.from([24, 0, 0, 0]), Buffer.from('{"items":0,"buckets":[]}')),
    ],
  ])('causes a kill of the worker if it sends results %s', async (_, chunks) => {
    const { worker: tampered, answer } = worker();
    answer(...createJsonFrame('R', {}));
    await tampered.ready;
    const received: unknown[] = [];
    const receive = (...args: unknown[]): void => void received.push(args);
    const run = tampered.run(mapWork, { results: receive, pairs: receive } as unknown as WorkSink);
    answer(...chunks);
    answer(...createJsonFrame('X', {}));
    const signal = expect.stringMatching(/^protocol fault: /) as unknown;
    expect({ run: await run, received }).toMatchObject({ run: { kind: 'gone', exit: { signal } }, received: [] });
  });

  it('causes a kill of the worker if it does not read the replies', async () => {
    const { process, worker: tampered, answer } = worker();
    answer(...createJsonFrame('R', {}));
    await tampered.ready;
    const run = tampered.run(mapWork, { lock: async () => ({ released: true }) } as unknown as WorkSink);
    Object.defineProperty(process.channel, 'writableLength', { value: 64 * 1024 * 1024 + 1 });
    answer(...createJsonFrame('C', { id: 1, op: 'release', name: 'a' }));
    const signal = expect.stringMatching(/has not read/) as unknown;
    expect(await run).toMatchObject({ kind: 'gone', exit: { signal } });
    expect(process.signals).toEqual(['SIGKILL']);
  });

  it('is also a repeated request for a helper file', async () => {
    const asking = createJsonFrame('T', { tool: 'acorn' });
    const once = worker();
    once.answer(...createJsonFrame('R', {}));
    await once.worker.ready;
    const inspecting = once.worker.inspect(code);
    once.answer(...asking);
    once.answer(...createJsonFrame('I', { functions: undefined }));
    await expect(inspecting).resolves.toEqual({});
    expect(once.given()).toBe(1);
    expect(once.process.signals).toEqual([]);
    const loading = once.worker.load(script);
    once.answer(...asking);
    await expect(loading).rejects.toThrow(WorkerExitedError);
    expect(once.given()).toBe(1);
    expect(once.process.signals).toEqual(['SIGKILL']);
  });

  it('also causes a kill of the worker during an inspection', async () => {
    const { process, worker: tampered, answer } = worker();
    answer(...createJsonFrame('R', {}));
    await tampered.ready;
    const inspecting = tampered.inspect(code);
    answer(...createFrame('I', Buffer.from('{"functions":7}')));
    await expect(inspecting).rejects.toThrow(WorkerExitedError);
    expect(process.signals).toEqual(['SIGKILL']);
  });
});
