import { readLines } from './read-lines.js';

const toStream = (chunks: string[]): ReadableStream<Uint8Array> =>
  new ReadableStream({
    pull(controller) {
      const chunk = chunks.pop();
      if (chunk === undefined) controller.close();
      else controller.enqueue(new TextEncoder().encode(chunk));
    },
  });

describe('readLines', () => {
  it('returns the first complete lines', async () => {
    expect(await readLines(new Response('1\n2\n'), 5)).toEqual({ lines: ['1', '2'], isComplete: true, isCut: false });
    expect(await readLines(new Response('1\n2\n3\n'), 2)).toMatchObject({ lines: ['1', '2'], isComplete: false });
    expect(await readLines(new Response(''), 5)).toMatchObject({ lines: [], isComplete: true });
  });

  it('returns the start of a line that is longer than a preview', async () => {
    const chunks = Array.from({ length: 30 }, () => 'x'.repeat(100_000));
    const { lines, isComplete, isCut } = await readLines(new Response(toStream(chunks)), 5);
    expect(lines.length).toBe(1);
    expect(lines[0]?.length).toBe(100_000);
    expect(isComplete).toBe(false);
    expect(isCut).toBe(true);
  });
});
