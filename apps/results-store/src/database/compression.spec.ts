import { randomBytes } from 'node:crypto';
import { compress, decompress } from './compression.js';

describe('compressed data', () => {
  it.each([
    ['text', Buffer.from('a line of text\n'.repeat(20_000)), true],
    ['random bytes', randomBytes(300_000), false],
    ['a random page with a compressible beginning', Buffer.concat([Buffer.alloc(60_000), randomBytes(200_000)]), false],
    ['a few bytes', Buffer.from('short'), false],
  ])('contains the same bytes, and is compressed only if that is worthwhile: %s', async (_what, data, isCompressed) => {
    const stored = await compress(data);
    expect(stored.compressed).toBe(isCompressed);
    expect(Buffer.compare(await decompress(stored), data)).toBe(0);
  });
});
