import { readFileSync } from 'node:fs';
import { locateFile } from '@das/kernel/installation';
import * as fc from 'fast-check';
import { executorLetters } from './executor-messages.js';
import { FrameReader, createFrame, createJsonFrame, createNumberedFrame, splitHead } from './frames.js';
import { bytesMaxByLetter, frameBytesMax, workerMessages } from './worker-messages.js';

const framesIn = (reader: FrameReader): Array<[string, string]> => {
  const frames: Array<[string, string]> = [];
  for (let next = reader.takeNext(); next !== undefined; next = reader.takeNext())
    frames.push([next.letter, next.payload.toString()]);
  return frames;
};

describe('frames', () => {
  it('are received unchanged, independently of the chunks', async () => {
    const sent = fc.array(fc.tuple(fc.constantFrom('O', 'X', 'F'), fc.string({ maxLength: 40 })), { maxLength: 8 });
    await fc.assert(
      fc.property(sent, fc.integer({ min: 1, max: 60 }), (frames, size) => {
        const stream = Buffer.concat(frames.flatMap(([type, text]) => createFrame(type, Buffer.from(text))));
        const reader = new FrameReader(bytesMaxByLetter);
        const received: Array<[string, string]> = [];
        for (let at = 0; at < stream.length; at += size) {
          reader.push(stream.subarray(at, at + size));
          received.push(...framesIn(reader));
        }
        expect(received).toEqual(frames);
      }),
    );
  });

  it('are rejected by their header if they are too long', () => {
    const head = Buffer.alloc(5);
    head.writeUInt32LE(frameBytesMax + 1);
    head.write('O', 4);
    const reader = new FrameReader(bytesMaxByLetter);
    reader.push(head);
    expect(() => reader.takeNext()).toThrow('the limit is');
  });

  it.each(
    [...'FXIL'].map((type) => [type, 256 * 1024] as const).concat([...'CTR'].map((type) => [type, 4096] as const)),
  )('with type %s are rejected by their header above %i bytes', (type, most) => {
    const createHead = (length: number): FrameReader => {
      const head = Buffer.alloc(5);
      head.writeUInt32LE(length);
      head.write(type, 4);
      const reader = new FrameReader(bytesMaxByLetter);
      reader.push(head);
      return reader;
    };
    expect(createHead(most).takeNext()).toBeUndefined();
    expect(() => createHead(most + 1).takeNext()).toThrow(`the limit is ${most}`);
  });

  it.each(['D', 'z', '\0'])('are rejected if no worker sends their type (%j)', (type) => {
    const reader = new FrameReader(bytesMaxByLetter);
    reader.push(Buffer.concat(createFrame(type)));
    expect(() => reader.takeNext()).toThrow(`a frame of unknown type ${JSON.stringify(type)}`);
  });

  it('have a JSON header of at most 64 KiB before raw bytes', () => {
    const createHead = (length: number): Buffer => {
      const bytes = Buffer.alloc(4 + length, ' ');
      bytes.writeUInt32LE(length);
      bytes.write('7', 4);
      return bytes;
    };
    expect(splitHead(createHead(64 * 1024)).head).toBe(7);
    expect(() => splitHead(createHead(64 * 1024 + 1))).toThrow('the limit is 65536');
  });

  it('contain a number or a JSON header before raw bytes', () => {
    expect(Buffer.concat(createNumberedFrame('D', 7, Buffer.from('ab'))).subarray(5)).toEqual(
      Buffer.from([7, 0, 0, 0, 97, 98]),
    );
    const text = Buffer.from('{"a":1}');
    const length = Buffer.from([text.length, 0, 0, 0]);
    expect(splitHead(Buffer.concat([length, text, Buffer.from('raw')]))).toEqual({
      head: { a: 1 },
      raw: Buffer.from('raw'),
    });
    expect(Buffer.concat(createJsonFrame('I', [1])).toString('utf8', 5)).toBe('[1]');
  });
});

it.each(['python/das_worker/channel.py', 'nodejs/channel.mjs'])('%s names each letter as the executor does', (file) => {
  const text = readFileSync(locateFile(`libs/runtime/workers/${file}`), 'utf8');
  const toRow = (name = '', letter = ''): string => `${name.replaceAll('_', '').toLowerCase()} ${letter}`;
  const used = [...text.matchAll(/^ +(\w+)(?::| =) '([A-Z])',?$/gm)].map(([, name, letter]) => toRow(name, letter));
  expect([
    ...Object.entries(executorLetters).map(([name, letter]) => toRow(name, letter)),
    ...Object.entries(workerMessages).map(([name, { letter }]) => toRow(name, letter)),
  ]).toEqual(expect.arrayContaining(used));
  expect(used).toContain('results O');
});
