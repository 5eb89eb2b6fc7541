/**
 * Runs the exit handlers of a script when its worker is no longer needed. Node.js emits `beforeExit` only if the event loop is empty. The
 * worker does not wait for that, because such a handler often closes the connections that keep the loop busy.
 */
import { createHook } from 'node:async_hooks';
import { ExitRequest } from './failures.mjs';

/** Time for the handlers of `beforeExit` (ms). The executor kills the worker 2 s later, see `NodeWorker.exitMs`. */
const cleanUpMs = 5_000;
const checkMs = 10;
/** The types of resources that end by themselves: promises, and requests such as FSREQCALLBACK, WRITEWRAP and PBKDF2REQUEST. */
const requestType = /^PROMISE$|REQ|(?:WRITE|CONNECT|SHUTDOWN|QUERY|SEND)WRAP$/;

/** Resolves when the handlers and the work that they have started are finished, or their time has run out. Never rejects. */
export async function cleanUp() {
  const handlers = process.rawListeners('beforeExit');
  // Otherwise Node.js would call them again as soon as the event loop is empty.
  process.removeAllListeners('beforeExit');
  // The handlers start in a later turn, so that the promise of this `await` does not count as their work.
  const run = (resolve) => setImmediate(runHandlers, handlers, resolve);
  const isInTime = handlers.length === 0 || (await new Promise(run));
  if (!isInTime)
    process.stderr.write(
      `the handlers of beforeExit did not finish within ${cleanUpMs / 1000} s, so their remaining work is lost; finish long work in the functions of the script\n`,
    );
  callHandler(() => process.emit('exit', 0));
}

/** Calls `finish` with whether the work has ended in time. It uses no promise, because that would count as work of the script. */
function runHandlers(handlers, finish) {
  const pending = new Map();
  const isBusy = () => [...pending.values()].some((resource) => resource?.hasRef?.() !== false);
  setTimeout(() => finish(false), cleanUpMs).unref();
  setInterval(() => isBusy() || finish(true), checkMs).unref();
  // A promise that never settles is no work if nothing else is left.
  process.once('beforeExit', () => finish(true));
  const forget = (id) => void pending.delete(id);
  const init = (id, type, _trigger, resource) => {
    if (requestType.test(type)) pending.set(id, undefined);
    else if ('hasRef' in resource) pending.set(id, resource);
  };
  createHook({ init, destroy: forget, promiseResolve: forget }).enable();
  for (const handler of handlers) callHandler(() => handler.call(process, 0));
}

/** A failing handler does not stop the others. */
function callHandler(call) {
  const report = (thrown) => {
    if (!(thrown instanceof ExitRequest)) process.stderr.write(`an exit handler failed: ${thrown?.stack ?? thrown}\n`);
  };
  try {
    Promise.resolve(call()).catch(report);
  } catch (thrown) {
    report(thrown);
  }
}
