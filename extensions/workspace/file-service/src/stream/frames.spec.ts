import * as fc from 'fast-check';
import { FrameError, FrameReader, heartbeat, encodeFrame, headBytesMax } from './frames.js';

function readAll(chunks: readonly Uint8Array[]): unknown[] {
  const reader = new FrameReader();
  const messages: unknown[] = [];
  for (const chunk of chunks) {
    reader.push(Buffer.from(chunk));
    for (let frame = reader.read(); frame !== undefined; frame = reader.read()) messages.push(frame.message);
  }
  return messages;
}

function toFrame(head: string, body = ''): Buffer {
  const lengths = Buffer.from(Uint32Array.of(head.length, body.length).buffer);
  return Buffer.concat([lengths, Buffer.from(head + body)]);
}

it('reads what was written, however the bytes are cut', async () => {
  const content = fc.uint8Array().map((bytes) => Buffer.from(bytes));
  const message = fc.record({ content, path: fc.constant('/\udcff'), extents: fc.array(fc.record({ content })) });
  const property = fc.property(fc.array(message), fc.integer({ min: 1, max: 50 }), (messages, size) => {
    const bytes = Buffer.concat(messages.flatMap((one) => [...encodeFrame(one), heartbeat]));
    const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
      bytes.subarray(at * size, (at + 1) * size),
    );
    expect(readAll(chunks)).toEqual(messages);
  });
  await fc.assert(property);
});

it.each<[string, Uint8Array]>([
  ['too large', Buffer.from(Uint32Array.of(headBytesMax + 1, 0).buffer)],
  ['too large', Buffer.from(Uint32Array.of(2, 2 ** 20 + 1).buffer)],
  ['no JSON object', toFrame('{')],
  ['no JSON object', toFrame('7')],
  ['no JSON object', toFrame('', 'body')],
  ['no length', toFrame('{"content":-1}')],
  ['no length', toFrame('{"pieces":[{"content":"aa"}]}', 'aa')],
  ['does not fit', toFrame('{"content":3}', 'ab')],
  ['does not fit', toFrame('{}', 'ab')],
])('refuses a frame with the reason "%s"', (reason, frame) => {
  expect(() => readAll([frame])).toThrow(FrameError);
  expect(() => readAll([frame])).toThrow(reason);
});

it('writes no frame that the other end would refuse', () => {
  expect(() => encodeFrame({ content: Buffer.alloc(2 ** 20 + 1) })).toThrow(RangeError);
});
