import { close, constants, fstatSync, ftruncateSync, openSync, readSync, writeSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { LaunchContext } from '@das/sandbox';
import {
  type Mailbox,
  type StopStage,
  type WorkerStateFile,
  type WorkerPosition,
  stopStages,
} from '../ports/runtime.js';

const closeFile = promisify(close);
const fileName = '.das-progress';
const progressBytes = 48;
const recordedAt = 8;
const stopStageAt = 16;
const startedAt = 24;
const counterAt = 32;
const leaseAt = 40;
/** Positions of the question of the mailbox, of its reply, and of the records (bytes). The file grows when they are written. */
const questionAt = 256;
const replyAt = 512;
const recordsAt = 16 * 1024;
/** The items of further records count as unfinished (bytes). A worker starts no item above 8 MiB, but its running items still end. */
const recordedBytesMax = 128 * 1024 * 1024;
/** A larger file is shortened before a part, because it counts for the limits of the next job (bytes). */
const keptBytesMax = 1024 * 1024;
const noItem = 2n ** 64n - 1n;

/**
 * Creates the file through which the worker and the executor share state. The worker can map the file into its memory. The executor can
 * read the file even after the worker has exited.
 * The file begins with six numbers of 8 bytes, little endian: [item][size of the records][stop stage][end of the started items][progress]
 * [end of the lease]. The executor writes the third and the last, and the worker the others.
 * @throws the system error; no file is left open.
 */
export async function openStateFile(context: LaunchContext): Promise<WorkerStateFile> {
  const path = join(context.folder, fileName);
  const file = await open(path, constants.O_RDWR | constants.O_CREAT | constants.O_EXCL, 0o600);
  try {
    await file.truncate(progressBytes);
    reset(file.fd, 0);
    if (context.account !== undefined) await file.chown(context.account.uid, context.account.gid);
  } finally {
    await file.close();
  }
  // The file is opened before the worker starts, because the script could later replace it by another file.
  return createStateFile(openSync(path, 'r+'));
}

function createStateFile(handle: number): WorkerStateFile {
  const buffer = Buffer.alloc(progressBytes);
  let open = true;
  const readPosition = (): WorkerPosition => {
    if (open) readSync(handle, buffer, 0, progressBytes, 0);
    return {
      item: readItem(buffer, 0),
      counter: readItem(buffer, counterAt) ?? 0,
      startedUpTo: readItem(buffer, startedAt),
    };
  };
  let stageNumber = 0;
  const writeStage = (number: number): void => {
    if (open) writeSync(handle, Uint8Array.of(Math.max(stageNumber, number)), 0, 1, stopStageAt);
  };
  return {
    readPosition,
    readRecords: () => (open ? readRecords(handle) : Buffer.alloc(0)),
    reset: () => void (open && reset(handle, stageNumber)),
    requestStop: (stage) => writeStage((stageNumber = Math.max(stageNumber, toStageNumber(stage)))),
    haltPart: () => writeStage(toStageNumber('finish')),
    setLease: (untilMs) => void (open && writeLease(handle, untilMs)),
    mailbox: createMailbox(handle, () => open),
    close: async () => {
      if (!open) return;
      // Read the position before the file is closed. The executor may need it later, to name the item at which the worker ended.
      readPosition();
      open = false;
      // If the file is already deleted, closing it also frees its space on the disk. This takes about 2 ms, so the file is closed
      // asynchronously.
      await closeFile(handle);
    },
  };
}

const toStageNumber = (stage: StopStage): number => stopStages.indexOf(stage) + 1;

const writeLease = (handle: number, untilMs: number): number =>
  writeSync(handle, BigUint64Array.of(BigInt(Math.round(untilMs))), 0, 8, leaseAt);

function readItem(numbers: Buffer, at: number): number | undefined {
  const item = numbers.readBigUInt64LE(at);
  return item > Number.MAX_SAFE_INTEGER ? undefined : Number(item);
}

function reset(handle: number, stageNumber: number): void {
  writeSync(handle, BigUint64Array.of(noItem, 0n, BigInt(stageNumber), noItem), 0, counterAt, 0);
  writeLease(handle, 0);
  if (fstatSync(handle).size > keptBytesMax) ftruncateSync(handle, recordsAt);
}

/** A worker that still runs can replace its records during the read. It has sent their outcomes then. */
function readRecords(handle: number): Buffer {
  const readHead = (): Buffer => {
    const head = Buffer.alloc(stopStageAt);
    readSync(handle, head, 0, head.length, 0);
    return head;
  };
  const head = readHead();
  const records = Buffer.allocUnsafe(Math.min(readItem(head, recordedAt) ?? 0, recordedBytesMax));
  const bytes = readSync(handle, records, 0, records.length, recordsAt);
  return records.subarray(0, readHead().equals(head) ? bytes : 0);
}

function createMailbox(handle: number, isOpen: () => boolean): Mailbox {
  return {
    post(question) {
      if (!isOpen()) return;
      writeSync(handle, question, 0, question.length, questionAt);
    },
    read() {
      const reply = Buffer.allocUnsafe(recordsAt - replyAt);
      return reply.toString('utf8', 0, isOpen() ? readSync(handle, reply, 0, reply.length, replyAt) : 0);
    },
  };
}
