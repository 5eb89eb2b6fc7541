// @tier ci
import { randomBytes } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { limits } from '@das/contracts';
import { FakeClock } from '@das/testing';
import { zipSync } from 'fflate';
import { Header } from 'tar';
import { createBundle, encodeBundle } from '../bundle.js';
import { archiveReadMs, readUploadedArchive } from './uploaded-archive.js';

const path = 'data.bin';
const toBundle = (data: Uint8Array) => createBundle([{ path, executable: false, data }]);

function toTar(data: Uint8Array): Buffer {
  const head = Buffer.alloc(512);
  new Header({ path, mode: 0o644, size: data.length, type: 'File' }).encode(head, 0);
  return Buffer.concat([head, data, Buffer.alloc(1_024 + ((512 - (data.length % 512)) % 512))]);
}

/** Each format, with a function that creates an archive of one file. */
const formats = Object.entries<(data: Uint8Array) => Uint8Array>({
  tar: toTar,
  'tar.gz': (data) => gzipSync(toTar(data)),
  zip: (data) => zipSync({ [path]: data }),
  'zip without compression': (data) => zipSync({ [path]: data }, { level: 0 }),
  encoded: (data) => Buffer.concat([...encodeBundle(toBundle(data))]),
});
/** Sizes of the file: around the size that needs a thread (16 KiB), above one piece of the tar parser (64 KiB), and above one page. */
const sizes = [0, 14_848, 16_385, 70_000, limits.pageBytesMax + 1];

describe('readUploadedArchive', () => {
  const zip = zipSync({ 'main.py': Buffer.from('x = 1\n'), 'data.bin': new Uint8Array(100_000).fill(7) }, { level: 0 });

  it.each(formats)('reads a %s of any size', async (_, toArchive) => {
    const clock = new FakeClock();
    for (const size of sizes) {
      const data = randomBytes(size);
      const { contents, ...found } = await readUploadedArchive(toArchive(data), clock);
      const { contents: _contents, ...expected } = toBundle(data);
      expect(found).toEqual(expected);
      expect(contents.map((content) => data.equals(content))).toEqual([true]);
    }
    expect(clock.pending).toBe(0);
  });

  it('reports why a large archive is damaged', async () => {
    const broken = Buffer.concat([Buffer.from('PK\x03\x04'), Buffer.alloc(100_000)]);
    await expect(readUploadedArchive(broken, new FakeClock())).rejects.toMatchObject({
      name: 'InvalidBundleError',
      message: expect.stringMatching(/^the zip archive cannot be read: End of central directory/),
    });
  });

  it('rejects an archive that takes too long to read', async () => {
    const clock = new FakeClock();
    const reading = readUploadedArchive(zip, clock);
    clock.advance(archiveReadMs);
    await expect(reading).rejects.toThrow('within 30 s');
  });
});
