import { open } from 'node:fs/promises';
import type { Ranges, Series } from '@das/contracts';
import type { LogStamp } from '@das/local-workspaces';
import type { LogChanges } from '@das/gnu-options';

/** The file of `--joblog` before a job. */
export interface JoblogStart {
  readonly path: string;
  /** Undefined if the file was missing. */
  readonly stamp: LogStamp | undefined;
  readonly isResumed: boolean;
  readonly keepsFailed: boolean;
  /** Returns the items in its lines. @throws UsageError. */
  readNumbers(): Series['logged'];
  /** Checks that these numbers still mean the same items. @throws UsageError. */
  checkNumbers(): Promise<void>;
  /** Receives an earlier job whose lines may be missing, with the results that only its journals have. Unflushed results do not count. */
  addLostJob(job: string, results: readonly string[], unflushed?: Ranges): void;
  /** Receives the index that an earlier job has left, and compares the file with it. */
  useIndex(index: string | undefined): LogChanges;
  /** Returns the index after the job, and whether a finished item has got no line. */
  describeEnd(): { readonly index: string; readonly lacksLines: boolean };
}

/** The header and the times of the first entry lie within this many bytes. */
const headBytes = 160;

/** Describes the text of a job log, or the beginning of one with this number of `bytes`. */
export const toLogStamp = (text: string, bytes = text.length): LogStamp => ({ bytes, head: text.slice(0, headBytes) });

/** Flushes a job log, so that a power cut cannot change it, and describes it. Returns undefined if it cannot be read. */
export async function readLogStamp(path: string): Promise<LogStamp | undefined> {
  try {
    await using file = await open(path);
    await file.sync();
    const { buffer, bytesRead } = await file.read(Buffer.alloc(headBytes), 0, headBytes, 0);
    return toLogStamp(buffer.toString('latin1', 0, bytesRead), (await file.stat()).size);
  } catch {
    return undefined;
  }
}
