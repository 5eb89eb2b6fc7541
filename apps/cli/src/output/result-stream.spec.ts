import type { JobId } from '@das/kernel';
import * as fc from 'fast-check';
import { FollowedResult, NullResults } from './result-stream.js';

async function follow(pieces: readonly string[]) {
  let written = '';
  const followed = new FollowedResult(async (bytes) => {
    written += Buffer.from(bytes).toString();
  });
  for (const piece of pieces) await followed.take(Buffer.from(piece));
  return written;
}

describe('a followed result', () => {
  const failureLine = '{"$failed":{"code":"X"}}\n';

  it('is passed on line by line as it arrives', async () => {
    expect(await follow(['1\n', '{"a":', '2}\n3\n'])).toBe('1\n{"a":2}\n3\n');
  });

  it('is passed on without a final failure line, however it is divided into chunks', () =>
    fc.assert(
      fc.property(fc.array(fc.nat(60), { maxLength: 6 }), async (cuts) => {
        const whole = `1\n{"$fail":2}\n${failureLine}`;
        const places = [0, ...cuts.map((cut) => Math.min(cut, whole.length)).sort((a, b) => a - b), whole.length];
        const pieces = places.slice(1).map((to, i) => whole.slice(places[i], to));
        expect(await follow(pieces)).toBe('1\n{"$fail":2}\n');
      }),
    ));

  it('is passed on with a failure line that is not the last line', async () => {
    expect(await follow([failureLine, '1\n'])).toBe(`${failureLine}1\n`);
  });

  it('is passed on with a last line that only ends like a failure line', async () => {
    expect(await follow(['"x', failureLine])).toBe(`"x${failureLine}`);
  });
});

it('a result with only null lines leads to a note about das logs', () => {
  const noteFor = (...chunks: string[]): string | undefined => {
    const results = new NullResults();
    for (const chunk of chunks) results.take(Buffer.from(chunk));
    return results.note({ id: 'j-1' as JobId });
  };
  expect(noteFor('null\nnu', 'll\n')).toContain('das logs j-1');
  expect(noteFor('null\n', '0\n')).toBeUndefined();
  expect(noteFor('"null"\n')).toBeUndefined();
  expect(noteFor()).toBeUndefined();
});
