/**
 * Objects for scripts: `await das.put(data)` stores bytes in the cluster, and `await das.object(sha256)` returns the path of a file that
 * contains these bytes. The executor transfers the bytes, so the script needs no network access.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import { messages } from './channel.mjs';

/** Maximum number of bytes in a frame. The executor stores objects in pages of this size. */
const pageBytes = 1024 * 1024;

/** An object cannot be read or stored. */
export class ObjectError extends Error {
  name = 'ObjectError';
}

/** Returns the functions for the module `das`. */
export function makeObjects(state) {
  const check = (what) => {
    if (!state.findLocks().running)
      throw new ObjectError(`${what} works only while a function of the script runs, not while the script is imported`);
  };
  const ask = async (question, key) => {
    const answer = await state.findLocks().channel.ask(question).answered;
    if (key in answer) return answer[key];
    throw new ObjectError(answer.reason ?? 'the object is unavailable');
  };
  return {
    ObjectError,
    /** Returns the path of a read-only file with the object. The file exists until the end of the part. */
    object: async (sha256) => {
      if (!/^[0-9a-f]{64}$/.test(sha256))
        throw new RangeError('das.object: expected a SHA-256 with 64 hexadecimal digits');
      check('das.object');
      return ask({ op: 'open', sha256 }, 'path');
    },
    /** Stores bytes and returns their SHA-256. `data` is a Uint8Array or the path of a file. The object is kept as long as the job. */
    put: async (data) => {
      // Pages that are sent between two parts would become the beginning of the next object, possibly of another job.
      check('das.put');
      // All pages are sent without an `await`, so that the pages of concurrent calls do not mix.
      for (const page of typeof data === 'string' ? readPages(data) : cutPages(data)) {
        state.findLocks().channel.send(messages.objectBytes, page);
        state.advance();
      }
      return ask({ op: 'store', item: state.findActiveItem() }, 'sha256');
    },
  };
}

function* cutPages(data) {
  if (!ArrayBuffer.isView(data)) throw new TypeError('das.put: expected a Uint8Array or the path of a file');
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.byteLength);
  for (let at = 0; at < bytes.length; at += pageBytes) yield bytes.subarray(at, at + pageBytes);
}

function* readPages(path) {
  const file = openSync(path, 'r');
  try {
    const page = Buffer.allocUnsafe(pageBytes);
    for (let read = readSync(file, page); read > 0; read = readSync(file, page)) yield page.subarray(0, read);
  } finally {
    closeSync(file);
  }
}
