import { toLogLines } from './job-log.js';

async function read(...events: object[]) {
  const common = { event: 'log', job: 'j-1', at: 5, node: 'n', part: 'map:3-4', attempt: 1, stream: 'stdout' };
  const source = ReadableStream.from(events.map((event) => ({ ...common, ...event }) as never));
  return Array.fromAsync(toLogLines(source, { traceId: 'abc' }));
}

describe('the log of a job', () => {
  it('has each line unchanged, with its job, its item and its trace', async () => {
    const source = { job: 'j-1', traceId: 'abc', stream: 'stdout', node: 'n', at: 5 };
    expect(await read({ lines: ['{"a":1}'] }, { part: 'map:0-3', lines: ['b'] })).toEqual([
      { ...source, text: '{"a":1}', item: 3, items: { from: 3, to: 4 } },
      { ...source, text: 'b', items: { from: 0, to: 3 } },
    ]);
  });

  it('joins the pieces of a line, also around the lines of others, and keeps a line without an end', async () => {
    const lines = await read(
      { lines: ['{"a"', ':'], unfinished: [0, 1] },
      { stream: 'stderr', lines: ['error'] },
      { attempt: 2, lines: ['open'], unfinished: [0] },
      { lines: ['1}', 'next'] },
    );
    expect(lines.map(({ text }) => text)).toEqual(['error', '{"a":1}', 'next', 'open']);
  });
});
