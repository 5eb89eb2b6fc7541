import { Readable } from 'node:stream';
import { zipSync } from 'fflate';
import { limits } from '@das/contracts';
import { ArchiveLimiter, readCode } from './code-part.js';
import { apiLimits } from '../shared/config.js';

describe('the part `code`', () => {
  const none = (): void => undefined;
  const inPieces = (bytes: Uint8Array, size: number): Readable =>
    Readable.from(
      Array.from({ length: Math.ceil(bytes.length / size) }, (_, n) => bytes.subarray(n * size, (n + 1) * size)),
    );

  it('is recognized as text or an archive by its first bytes, for any chunk size', async () => {
    expect(await readCode(inPieces(Buffer.from('def map(n): return "ö"'), 1), none)).toEqual({
      source: Buffer.from('def map(n): return "ö"'),
    });
    const zip = zipSync({ 'main.py': new Uint8Array(600_000) }, { level: 0 });
    let archives = 0;
    const read = await readCode(inPieces(zip, 100), () => {
      archives += 1;
    });
    expect('archive' in read && Buffer.compare(read.archive, zip)).toBe(0);
    expect(archives).toBe(1);
  });

  it('is rejected above the size limit of a text or an archive, and the rest is not read', async () => {
    const endless = async function* (head: string): AsyncGenerator<Uint8Array, void> {
      yield Buffer.from(head);
      for (;;) yield await Promise.resolve(Buffer.alloc(1 << 20));
    };
    for (const [head, bytes] of [
      ['def map', limits.codeBytesMax],
      ['PK\x03\x04', limits.archiveBytesMax],
    ] as const)
      await expect(readCode(endless(head), none)).rejects.toThrow(`larger than ${bytes} bytes`);
  });

  it('is rejected with a retryable error while the node receives the maximum number of archives', () => {
    const limiter = new ArchiveLimiter();
    const leave = Array.from({ length: apiLimits.archivesMax }, (_, at) => limiter.enter(`user-${at}`));
    expect(() => limiter.enter('ann')).toThrow(
      expect.objectContaining({ code: 'SERVICE_UNAVAILABLE', retryable: true }),
    );
    leave[0]?.();
    leave[0]?.();
    limiter.enter('ann');
    expect(() => limiter.enter('ann')).toThrow('is already receiving');
  });
});
