/** Handles the events at which Node.js would end the process: an error that nothing catches, and `process.exit`. */
import { ExitRequest } from './failures.mjs';

/**
 * Calls `onFatal` with the error or the {@link ExitRequest}, and keeps the process alive, so that its running items can finish. As in
 * Node.js, an error is not fatal if the script has a handler for it.
 */
export function interceptFatalEvents(onFatal) {
  process.exit = (code) => {
    const request = new ExitRequest(code);
    onFatal(request);
    throw request;
  };
  // A listener would not do: libraries count the listeners, and Node.js exits at once if one of them throws, as `process.exit` does here.
  const { emit } = process;
  process.emit = function emitOrIntercept(event, ...args) {
    const emitEvent = () => Reflect.apply(emit, this, [event, ...args]);
    if (event !== 'uncaughtException' && event !== 'unhandledRejection') return emitEvent();
    const [thrown] = args;
    if (thrown instanceof ExitRequest) return true;
    // For a rejection without a handler, Node.js applies `--unhandled-rejections`, which by default makes it an uncaught exception.
    if (event === 'unhandledRejection') return emitEvent();
    try {
      if (!emitEvent()) onFatal(thrown);
    } catch (ofHandler) {
      if (!(ofHandler instanceof ExitRequest)) onFatal(ofHandler);
    }
    return true;
  };
}
