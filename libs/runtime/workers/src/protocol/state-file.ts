import { close, constants, ftruncateSync, openSync, readSync, writeSync } from 'node:fs';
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
const progressBytes = 32;
const stopStageAt = 16;
const startedAt = 24;
/** Positions of the question of the mailbox and of its replies (bytes). The file is that long only after the first question. */
const questionAt = 256;
const repliesAt = 512;
const repliesBytesMax = 128 * 1024;
const noItem = 2n ** 64n - 1n;

/**
 * Creates the file through which the worker and the executor share state. The worker can map the file into its memory. The executor can
 * read the file even after the worker has exited.
 * The file contains four numbers, little endian: [u64 item][u64 progress][u64 stop stage][u64 end of the started items].
 * The executor writes the third, and the worker the others.
 * @throws the system error; no file is left open.
 */
export async function openStateFile(context: LaunchContext): Promise<WorkerStateFile> {
  const path = join(context.folder, fileName);
  const file = await open(path, constants.O_RDWR | constants.O_CREAT | constants.O_EXCL, 0o600);
  try {
    await file.truncate(progressBytes);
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
    const item = buffer.readBigUInt64LE(0);
    return {
      item: item === noItem || item > Number.MAX_SAFE_INTEGER ? undefined : Number(item),
      counter: Number(buffer.readBigUInt64LE(8)),
      startedUpTo: Number(buffer.readBigUInt64LE(startedAt)) || undefined,
    };
  };
  let stageNumber = 0;
  const requestStop = (stage: StopStage): void => {
    stageNumber = Math.max(stageNumber, stopStages.indexOf(stage) + 1);
    if (open) writeSync(handle, Uint8Array.of(stageNumber), 0, 1, stopStageAt);
  };
  return {
    readPosition,
    requestStop,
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

function createMailbox(handle: number, isOpen: () => boolean): Mailbox {
  return {
    post(question) {
      if (!isOpen()) return;
      ftruncateSync(handle, repliesAt);
      writeSync(handle, question, 0, question.length, questionAt);
    },
    read() {
      const replies = Buffer.allocUnsafe(repliesBytesMax);
      return replies.toString('utf8', 0, isOpen() ? readSync(handle, replies, 0, replies.length, repliesAt) : 0);
    },
  };
}
