import type { JobId } from '@das/kernel';
import { NullResults } from './null-results.js';

it('a result with only null lines leads to a note about das logs', () => {
  const noteFor = (...chunks: string[]): string | undefined => {
    const results = new NullResults();
    for (const chunk of chunks) results.take(Buffer.from(chunk));
    return results.note({ id: 'j-1' as JobId });
  };
  expect(noteFor('null\nnu', 'll\n')).toContain('das logs j-1');
  expect([noteFor('null\n', '0\n'), noteFor('"null"\n'), noteFor()]).toEqual([undefined, undefined, undefined]);
});
