/**
 * Keeps the outcomes that the worker has not sent yet in the state file. The executor reads them only if the worker dies, so that no finished
 * item runs again. A write to the file takes 1 us, where a message would wake the executor for each item.
 */
import { writeSync } from 'node:fs';
import { messages } from './channel.mjs';

/** The position of the first record in the state file. A record is [u64 item][frame]. */
const recordsAt = 16 * 1024;
/** A longer result costs as much as a message (characters). */
const lineCharsMax = 4 * 1024;
/** The item, the head of the frame, and its number of results. */
const resultHeadBytes = 17;
const two32 = 2 ** 32;

export class Records {
  /** The size of the records (bytes). They count for the executor when the state has published this number. */
  size = 0;
  #result = Buffer.alloc(resultHeadBytes + 3 * lineCharsMax + 1);

  constructor(fd) {
    this.fd = fd;
    this.#result.write(messages.results, 12);
    this.#result.writeUInt32LE(1, 13);
  }

  /** Returns false if the outcome is not recorded, because the disk is full or the job limits the size of files. */
  add(item, frame) {
    const record = Buffer.concat([Buffer.alloc(8), frame]);
    return this.#write(item, record, record.length);
  }

  /** Like {@link add}, without an allocation. Also returns false for a long line. */
  addResult(item, line) {
    if (line.length > lineCharsMax) return false;
    const record = this.#result;
    const end = resultHeadBytes + record.write(line, resultHeadBytes);
    record[end] = 10;
    record.writeUInt32LE(end - 12, 8);
    return this.#write(item, record, end + 1);
  }

  #write(item, record, bytes) {
    record.writeUInt32LE(item % two32, 0);
    record.writeUInt32LE(Math.floor(item / two32), 4);
    try {
      if (writeSync(this.fd, record, 0, bytes, recordsAt + this.size) < bytes) return false;
    } catch {
      return false;
    }
    this.size += bytes;
    return true;
  }
}
