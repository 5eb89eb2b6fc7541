import { type OutputStream, formatFrameHeader, parseFrames } from './frames.js';

const frame = (stream: OutputStream, text: string): Buffer =>
  Buffer.concat([formatFrameHeader(stream, Buffer.byteLength(text)), Buffer.from(text)]);
const toText = ({ frames, rest }: ReturnType<typeof parseFrames>) => [
  frames.map(({ stream, data }) => `${stream} ${Buffer.from(data).toString()}`),
  rest.length,
];

describe('frames of output', () => {
  it('are parsed as they were written, and an incomplete last frame is returned separately', () => {
    const all = Buffer.concat([
      frame('stdout', 'a\n'),
      frame('stderr', ''),
      frame('stderr', 'é'),
      frame('stdout', 'bc'),
    ]);
    expect(toText(parseFrames(all))).toEqual([['stdout a\n', 'stderr ', 'stderr é', 'stdout bc'], 0]);
    expect(toText(parseFrames(all.subarray(0, -1)))).toEqual([['stdout a\n', 'stderr ', 'stderr é'], 9]);
    expect(toText(parseFrames(all.subarray(0, 5)))).toEqual([[], 5]);
  });

  it('have the format of Docker', () => {
    expect([...frame('stderr', 'x')]).toEqual([2, 0, 0, 0, 0, 0, 0, 1, 120]);
    expect(() => parseFrames(Buffer.alloc(8, 3))).toThrow('no stream with the number 3');
  });
});
