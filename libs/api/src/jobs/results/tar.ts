import { type OutputFile, hasOwnObject } from '@das/contracts';
import { type ObjectClient, PackReader } from '@das/objects';
import { Header, Pax } from 'tar';

const blockBytes = 512;

/**
 * Yields a tar archive of files. Only a few pages are in memory. If several items wrote the same path, the archive contains all of these
 * files, and unpacking keeps the last one. All entries get the time `mtime`.
 */
export async function* toTar(
  files: AsyncIterable<{ readonly file: OutputFile }>,
  objects: ObjectClient,
  mtime: Date,
): AsyncGenerator<Uint8Array, void> {
  const packs = new PackReader(objects);
  for await (const { file } of files) {
    yield toHead(file, mtime);
    yield* hasOwnObject(file) ? objects.read(file.sha256) : [await packs.read(file)];
    yield Buffer.alloc((blockBytes - (file.bytes % blockBytes)) % blockBytes);
  }
  yield Buffer.alloc(2 * blockBytes);
}

/** Returns the header of a file. A long path, or one with special characters, needs an extended header before it. */
function toHead({ path, bytes: size, executable }: OutputFile, mtime: Date): Buffer {
  const facts = { path, size, mtime, mode: executable === true ? 0o755 : 0o644, type: 'File' as const };
  const head = Buffer.alloc(blockBytes);
  const needsMore = new Header(facts).encode(head);
  return needsMore ? Buffer.concat([new Pax({ path, size }).encode(), head]) : head;
}
