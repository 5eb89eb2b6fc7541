/**
 * The state that the worker and the executor share through a file, without messages. The file contains six numbers of 8 bytes, and can be
 * read after this process has exited.
 */
import { openSync, readSync, writeSync } from 'node:fs';
import { resolve } from 'node:path';
import { Records } from './records.mjs';

const file = '.das-progress';
const stopStageAt = 16;
const stopStages = { finish: 1, report: 2, cancel: 3 };
const startedAt = 24;
const counterAt = 32;
const leaseAt = 40;
/** A script can replace `Date`, as a test with fake timers does. */
const { now } = Date;
const two32 = 2 ** 32;

/**
 * The numbers in the shared file: the current item, the size of the records, the stage of a stop, the end of the started items, a
 * counter of all other progress, and the end of the lease. The executor writes the third number and the last.
 */
export class State {
  path = resolve(file);
  fd = openSync(file, 'r+');
  records = new Records(this.fd);
  /** Set in a local worker. A shutdown also ends the programs that the functions call, so no later result may count. */
  exitsInShutdown = false;
  /** The folder for files that the script writes, if the job returns them. */
  output;
  /** The locks of the running part. They are set when the channel to the executor is open. */
  locks;
  /** Says whether the worker takes further items. It is set together with the locks. */
  ending;
  /** The asynchronous context of the running part. Each item starts in a copy of it. */
  context;
  /** Set while several items run at once. It receives the progress of the script. */
  overlap;
  /** Set while the worker runs single items of several jobs. It is then also the `overlap`. */
  places;
  /** The message and the hint for each limit of the job. */
  limitMessages;
  /** The current item, or the oldest one if several run at once. */
  item;
  /** Sends the finished results, and records the later ones. A part without effects calls it at its first lock. */
  beginEffects = () => {};
  #numbers = new Uint32Array(4);
  #numberBytes = new Uint8Array(this.#numbers.buffer);
  #counter = new Uint32Array(2);
  #counterBytes = new Uint8Array(this.#counter.buffer);
  #flag = new Uint8Array(8);
  #lease = new BigUint64Array(1);
  #leaseReadAt = 0;
  #controller = new AbortController();

  /** Publishes the current item and the records, so that a crash fails only the right item. This is one write, which takes 0.9 us. */
  at(item = this.item) {
    this.item = item;
    this.#numbers[2] = this.records.size;
    this.#write(item, 16, 0);
  }

  /** Must be called when all recorded outcomes have been sent. */
  clearRecords() {
    if (this.records.size === 0) return;
    this.records.size = 0;
    this.at();
  }

  #write(item, bytes, position) {
    this.#numbers[0] = item % two32;
    this.#numbers[1] = item / two32;
    writeSync(this.fd, this.#numberBytes, 0, bytes, position);
  }

  /** Returns the item whose code runs at the moment, if it is known. */
  findActiveItem() {
    return this.overlap === undefined ? this.item : this.overlap.findActive()?.number;
  }

  /** Returns the locks and the channel of the item whose code runs at the moment. */
  findLocks() {
    return this.places?.findActive()?.locks ?? this.locks;
  }

  /** Records the end of the items that have started, if it does not follow from the current item. */
  startedUpTo(item) {
    this.#write(item, 8, startedAt);
  }

  /** Records progress of the script. */
  advance() {
    this.overlap?.recordProgress();
    this.count();
  }

  count() {
    this.#counter[0] = (this.#counter[0] ?? 0) + 1;
    writeSync(this.fd, this.#counterBytes, 0, 8, counterAt);
  }

  /** Returns whether a stop has reached the stage. Reads this from the file, because signal handlers do not run while a script computes. */
  hasReached(stage) {
    readSync(this.fd, this.#flag, 0, 8, stopStageAt);
    return (this.#flag[0] ?? 0) >= stopStages[stage];
  }

  /** Whether the executor has stalled or has lost contact. The part must then start no further item, because it may run elsewhere. */
  get isLeaseOver() {
    const nowMs = now();
    if (nowMs !== this.#leaseReadAt) readSync(this.fd, this.#lease, 0, 8, leaseAt);
    this.#leaseReadAt = nowMs;
    const untilMs = Number(this.#lease[0]);
    return untilMs > 0 && nowMs > untilMs;
  }

  get cancelled() {
    return this.hasReached('cancel');
  }

  /** A signal that aborts when the part is cancelled. */
  get signal() {
    return this.#controller.signal;
  }

  /** Handles SIGTERM. Slurm also sends it, and the executor would then commit the outcome of an aborted item. */
  cancel() {
    if (this.cancelled) this.#controller.abort();
    else if (this.exitsInShutdown) process.removeAllListeners('SIGTERM').kill(process.pid, 'SIGTERM');
  }
}
