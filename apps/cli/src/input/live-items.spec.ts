import { Readable } from 'node:stream';
import { readLiveItems } from './live-items.js';

// The cluster would refuse the whole request, and with it the valid items before the line.
it('a line that is nested too deeply stops a stream after the items before it', async () => {
  const input = Readable.from([Buffer.from(`1\n\n${'['.repeat(501)}${']'.repeat(501)}\n`)]);
  const items = readLiveItems(input, { format: 'ndjson' });
  expect((await items.next()).value).toBe('1');
  await expect(items.next()).rejects.toThrow('line 3 has more than 500 levels');
});

it('a stream ends with a note for each kind of row that is possibly not meant as it was read', async () => {
  const note = jest.fn();
  const input = Readable.from([Buffer.from('name\nAnn\n\nBob\nTotal\n')]);
  expect(await Array.fromAsync(readLiveItems(input, { format: 'csv', note }))).toHaveLength(3);
  expect(note.mock.calls).toEqual([
    ['1 empty line is skipped (write "" for an empty item)'],
    ['the last row, "Total", is an item too'],
  ]);
});
