/**
 * Finds the promises of a script that can never settle, because the callback that should have settled them has thrown an error. The error
 * does not say to which item it belongs. But if a promise has become unreachable, the garbage collector proves that (ADR 6).
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** The pause between two checks doubles between these values (ms), because a collection takes long in a large heap. */
const pauseMsMin = 20;
const pauseMsMax = 5_000;
/** A promise can stay reachable for ever, as in the queue of a connection pool. So it also fails after this time without progress (ms). */
const silenceMsMax = 30_000;

/** The promises that the functions of a script have returned, and that have not settled. */
export class OpenPromises {
  #open = new Set();
  #timer;
  #progressAt = 0;
  /** Starts the checks again with their shortest pause. Does nothing before {@link rejectUnreachable}. */
  #restart = () => {};

  /** Returns a promise that settles like `promise`. The caller must keep no reference to `promise`, which would keep it reachable. */
  follow(promise) {
    const entry = this.#createEntry();
    const { link } = entry;
    promise.then(
      (value) => link.settle('resolve', value),
      (thrown) => link.settle('reject', thrown),
    );
    return entry.promise;
  }

  noteProgress() {
    this.#progressAt = performance.now();
  }

  /** From now on, rejects each promise that can no longer settle, or makes no progress, with the error that `createError` returns. */
  rejectUnreachable(createError) {
    setFlagsFromString('--expose-gc');
    const collectGarbage = runInNewContext('gc');
    const check = (pauseMs) => {
      if (this.#open.size > 0) collectGarbage();
      const isSilent = performance.now() - this.#progressAt >= silenceMsMax;
      for (const entry of this.#open) {
        entry.weakLink ??= new WeakRef(entry.link);
        entry.link = undefined;
        if ((isSilent || entry.weakLink.deref() === undefined) && this.#open.delete(entry)) entry.reject(createError());
      }
      this.#timer = setTimeout(check, pauseMs, Math.min(2 * pauseMs, pauseMsMax)).unref();
    };
    this.#restart = () => {
      this.noteProgress();
      clearTimeout(this.#timer);
      this.#timer = setTimeout(check, 0, pauseMsMin).unref();
    };
    this.#restart();
  }

  /** Only the reactions of the script's promise refer to `link`, as soon as the checks have begun. */
  #createEntry() {
    const entry = {};
    entry.promise = new Promise((resolve, reject) => Object.assign(entry, { resolve, reject }));
    const settle = (how, outcome) => {
      this.#open.delete(entry);
      entry[how](outcome);
    };
    entry.link = { settle };
    this.#open.add(entry);
    this.#restart();
    return entry;
  }
}
