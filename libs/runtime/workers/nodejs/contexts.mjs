/**
 * Gives each item its own asynchronous context, so that a later item never sees what an earlier one has set with
 * `AsyncLocalStorage.enterWith`.
 */
import { AsyncResource } from 'node:async_hooks';

const type = 'DAS_ITEM';

/** A copy of the asynchronous context at the time of its creation. */
export class SavedContext {
  #resource = new AsyncResource(type);

  /** Calls `call` with `value` in a new copy of this context. */
  run(call, value) {
    return this.#resource.runInAsyncScope(runInCopy, undefined, call, value);
  }
}

const runInCopy = (call, value) => new AsyncResource(type).runInAsyncScope(call, undefined, value);
