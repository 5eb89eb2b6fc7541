/** Runs a WASI command module for one part, and assigns its output lines to the items. */
import { isUtf8 } from 'node:buffer';
import { Closed } from './channel.mjs';
import { newline, resultBytesMax } from './encode.mjs';
import { describe } from './failures.mjs';
import { Full, Outcomes, flushChars } from './mapping.mjs';
import { Sources } from './sources.mjs';

/** Maximum length of the module's stderr output in a failure message (characters). */
const stderrChars = 1_500;

/** Thrown by the functions that the module calls, in order to stop the module. */
class Stop extends Error {}

/** The run of one part. The module starts once for all items. After a failed item, the module starts again for the remaining items. */
export class WasmRun {
  #waiting = [];
  #size = 0;
  #line = [];
  #lineBytes = 0;
  #stderr = '';
  #surplus = false;
  #next = 0;
  #offset = 0;

  constructor(channel, state, head, items) {
    this.state = state;
    this.items = items;
    this.at = this.from = head.from;
    this.to = head.to;
    // A module can read items before it runs them, so the executor is not told about the slice, and never divides the part.
    this.sliceEnd = performance.now() + (head.runMs ?? Number.POSITIVE_INFINITY);
    this.outcomes = new Outcomes(channel, new Sources(), head.from);
  }

  /** Runs the module until it exits. If some items then have no result, reports a failure for the first of them. */
  attempt(start) {
    this.state.at(this.at);
    this.state.startedUpTo(this.at);
    this.#next = this.at - this.from;
    this.#offset = 0;
    this.#line = [];
    this.#lineBytes = 0;
    this.#stderr = '';
    const reason = this.#run(start);
    if (this.#surplus || (reason !== undefined && this.at >= this.to)) return this.#withdrawLast(reason);
    if (this.at < this.to)
      this.#fail(
        reason ?? {
          message: `the module exited after ${this.at - this.from} results for ${this.to - this.from} items`,
        },
      );
  }

  #run(start) {
    try {
      const code = start();
      if (code !== 0) return { message: `the module ended with exit code ${code}${this.#stderrSuffix()}` };
      // The last line of the output possibly has no line break.
      if (this.#lineBytes > 0) this.#lineEnds();
      return undefined;
    } catch (thrown) {
      if (thrown instanceof Closed || thrown instanceof Full) throw thrown;
      if (thrown instanceof Stop) return { message: thrown.message };
      const { message } = describe(thrown, new Sources());
      return { message: `${message}${this.#stderrSuffix()}` };
    }
  }

  #stderrSuffix() {
    const text = this.#stderr.trim();
    return text === '' ? '' : `: ${text}`;
  }

  /** Replaces the last result by a failure. Called if the module has written too many results, or has failed after its last result. */
  #withdrawLast(reason) {
    this.#waiting.pop();
    this.at -= 1;
    const surplus = { message: `the module wrote more than one result per item (${this.to - this.from} items)` };
    this.#fail(this.#surplus ? surplus : reason);
  }

  #fail(failure) {
    this.flush();
    this.at += 1;
    const item = this.items.at(this.at - 1 - this.from);
    this.outcomes.failure(failure, item.toString('utf8', 0, 1000).trimEnd());
  }

  /** True if the time slice has ended and every item that the module has read has its result. */
  get #hasStoppedEarly() {
    return this.at < this.to && this.at === this.from + this.#next && this.#mustStop;
  }

  get #mustStop() {
    return performance.now() >= this.sliceEnd || this.state.hasReached('finish');
  }

  /**
   * Copies the next piece of input to `into` and returns its length. Returns 0 after the last item, or if the time slice of the part has
   * ended.
   */
  read(into) {
    const canStop = this.#offset === 0 && this.#next > 0;
    if (this.#next >= this.items.length || (canStop && this.#mustStop)) return 0;
    const item = this.items.at(this.#next);
    const copied = item.copy(into, 0, this.#offset);
    this.#offset += copied;
    if (this.#offset === item.length) {
      this.#next += 1;
      this.state.startedUpTo(this.from + this.#next);
      this.#offset = 0;
    }
    return copied;
  }

  /** Receives output of the module. @throws Stop if the output cannot be a result. This exception stops the module. */
  write(from) {
    for (let at = 0; at < from.length;) {
      const end = from.indexOf(newline, at);
      this.#buffer(from.subarray(at, end < 0 ? undefined : end));
      if (end < 0) break;
      this.#lineEnds();
      at = end + 1;
    }
    return from.length;
  }

  #buffer(piece) {
    this.#lineBytes += piece.length;
    if (this.#lineBytes > resultBytesMax) throw new Stop(`the result has more than ${resultBytesMax} bytes`);
    // The piece is copied, because the module can overwrite its memory.
    this.#line.push(Buffer.from(piece));
  }

  #lineEnds() {
    const line = Buffer.concat([...this.#line, Buffer.from('\n')]);
    this.#line = [];
    this.#lineBytes = 0;
    if (this.at >= this.to) {
      this.#surplus = true;
      throw new Stop('too many results');
    }
    const fault = notJson(line);
    if (fault !== undefined) throw new Stop(`the result is not JSON: ${fault}`);
    if (this.#size >= flushChars) this.flush();
    this.#waiting.push(line);
    this.#size += line.length;
    this.at += 1;
    this.state.at(this.at);
  }

  complain(from) {
    process.stderr.write(Buffer.from(from));
    this.#stderr = (this.#stderr + from.toString()).slice(-stderrChars);
    return from.length;
  }

  flush() {
    if (this.#waiting.length === 0) return;
    const body = Buffer.concat(this.#waiting);
    this.outcomes.results(this.#waiting.length, body);
    this.#waiting = [];
    this.#size = 0;
  }
}

function notJson(line) {
  if (!isUtf8(line)) return 'it is not UTF-8';
  try {
    JSON.parse(line.toString());
    return undefined;
  } catch (fault) {
    return fault.message;
  }
}
