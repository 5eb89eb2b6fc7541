/**
 * Ends a worker whose script has called `process.exit` or has left an error uncaught. Its state may be broken, so it takes no new item. But
 * its running items finish, because the cause can be an earlier item (ADR 6).
 */
import { messages } from './channel.mjs';
import { ExitRequest, Unfinished, describe } from './failures.mjs';
import { OpenPromises } from './open-promises.mjs';
import { interceptFatalEvents } from './uncaught.mjs';

export class Ending {
  /** True if the worker starts no further item. The executor stops it after its part. */
  hasBegun = false;
  /** True if an item or a step was given up. Its code possibly still runs, so the executor must kill the worker. */
  hasGivenUp = false;
  promises = new OpenPromises();
  #imports = new Set();
  #hasChecks = false;

  constructor(channel) {
    this.channel = channel;
  }

  /** Must be called before the script is loaded. */
  watch(sources) {
    interceptFatalEvents((thrown) => this.#onFatal(thrown, describe(thrown, sources)));
  }

  /** Notifies the executor, which then gives the worker no further part. */
  begin() {
    if (this.hasBegun) return;
    this.hasBegun = true;
    try {
      this.channel.sendJson(messages.ending, {});
    } catch {
      // The executor has closed the connection, so it is stopping the worker anyway.
    }
  }

  /** Ends the worker, because it cannot stop the code of an item or a step. Returns the failure with the flag that delays its retry. */
  giveUp(failure) {
    this.begin();
    this.hasGivenUp = true;
    return { ...failure, isGivenUp: true };
  }

  /** Rejects at a fatal event, which no earlier item can have caused. An import stays reachable, so {@link promises} cannot follow it. */
  waitForImport(promise) {
    return new Promise((resolve, reject) => {
      this.#imports.add(reject);
      promise.then(resolve, reject).then(() => this.#imports.delete(reject));
    });
  }

  #onFatal(thrown, failure) {
    const isOrderly = thrown instanceof ExitRequest && !thrown.code;
    if (!isOrderly && this.#imports.size === 0) printFatal(thrown, failure);
    this.begin();
    this.hasGivenUp ||= this.#imports.size > 0;
    for (const reject of this.#imports) reject(thrown);
    this.#imports.clear();
    if (!this.#hasChecks) this.#startChecks(failure);
  }

  #startChecks(failure) {
    this.#hasChecks = true;
    this.promises.rejectUnreachable(() => new Unfinished(this.giveUp(failure)));
  }
}

function printFatal(thrown, { message, traceback }) {
  const event = thrown instanceof ExitRequest ? `the script ${message}` : `uncaught error: ${traceback ?? message}`;
  process.stderr.write(`${event}\nthe worker finishes its running work, and is then replaced\n`);
}
