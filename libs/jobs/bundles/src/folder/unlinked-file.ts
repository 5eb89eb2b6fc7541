// With a named import of `mkdtempDisposable`, an old Node.js would refuse the client before that can say which version it needs.
import fs, { type FileHandle, open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getErrorMessage } from '@das/kernel';
import { readChunks } from '../hash-file.js';

/** Bytes that can be read several times. */
export interface ByteSource {
  readonly bytes: number;
  /** Yields the bytes from the position `from` on. A chunk is valid only until the caller asks for the next one. @throws file system errors. */
  readonly read: (from?: number) => AsyncIterable<Uint8Array>;
}

/**
 * A temporary file without a name. No other user can open it, and the system frees it when this process ends, even by SIGKILL. The first
 * write creates it.
 */
export class UnlinkedFile {
  #opening: Promise<FileHandle> | undefined;
  #bytes = 0;

  /** `content` names the bytes in an error. */
  constructor(private readonly content = 'the packed code') {}

  /** Writes bytes to the end of the file. Calls must not overlap. @throws the errors of `chunks`; Error if the file cannot be written. */
  async append(chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>): Promise<ByteSource> {
    const start = this.#bytes;
    for await (const chunk of chunks)
      await this.#write(chunk).catch((cause: unknown) => explainFailure(this.content, cause));
    const end = this.#bytes;
    const file = await this.#opening;
    async function* read(from = 0): AsyncGenerator<Uint8Array, void> {
      if (file !== undefined) yield* readChunks(file, start + from, end);
    }
    return { bytes: end - start, read };
  }

  /** Frees the file. Later reads fail. Never rejects. */
  async close(): Promise<void> {
    await this.#opening?.then((file) => file.close()).catch(() => undefined);
  }

  async #write(chunk: Uint8Array): Promise<void> {
    const file = await (this.#opening ??= createFile());
    for (let at = 0; at < chunk.length;) {
      const { bytesWritten } = await file.write(chunk, at, chunk.length - at, this.#bytes);
      at += bytesWritten;
      this.#bytes += bytesWritten;
    }
  }
}

async function createFile(): Promise<FileHandle> {
  await using folder = await fs.mkdtempDisposable(join(tmpdir(), 'das-code-'));
  return await open(join(folder.path, 'code'), 'wx+', 0o600);
}

function explainFailure(content: string, cause: unknown): never {
  const advice = 'set TMPDIR to a writable folder with enough space';
  throw new Error(`${content} cannot be written to ${tmpdir()} (${getErrorMessage(cause)}); ${advice}`, { cause });
}
