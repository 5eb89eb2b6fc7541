import { Readable } from 'node:stream';
import * as fc from 'fast-check';
import { splitLines, readServerEvents } from './sse.js';

async function* chunks(text: string, cuts: readonly number[]): AsyncGenerator<Uint8Array> {
  const bytes = new TextEncoder().encode(text);
  let at = 0;
  for (const cut of cuts) {
    const to = Math.min(bytes.length, at + cut);
    yield bytes.subarray(at, to);
    at = to;
  }
  yield bytes.subarray(at);
}
const all = async <T>(from: AsyncIterable<T>): Promise<T[]> => {
  const found: T[] = [];
  for await (const one of from) found.push(one);
  return found;
};

const stream =
  ': hello\n\nid: 1\nevent: state\ndata: {"ü":1}\n\n: still here\n\nid: 2\ndata: a\ndata:  b\n\ndata: unfinished\n';

it('a stream contains the same events however it is divided into chunks', () =>
  fc.assert(
    fc.property(fc.array(fc.nat(9), { maxLength: 60 }), async (cuts) => {
      expect(await all(readServerEvents(chunks(stream, cuts)))).toEqual([
        { id: '1', event: 'state', data: '{"ü":1}' },
        { id: '2', event: 'message', data: 'a\n b' },
      ]);
    }),
  ));

it('a stream may contain lines that end in CRLF, and a last line without a line end', async () => {
  expect(await all(splitLines(chunks('a\r\nb\n\nc', [])))).toEqual(['a', 'b', '', 'c']);
});

it('an event cannot grow without a limit, even if its lines are short', async () => {
  const line = new TextEncoder().encode(`data: ${'x'.repeat(2 ** 20)}\n`);
  await expect(all(readServerEvents(Readable.from(Array(65).fill(line))))).rejects.toThrow('too long');
});
