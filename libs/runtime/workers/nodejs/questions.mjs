/**
 * Tells the executor which items run at once. A thread reads the questions from the state file, and has the inspector of V8 evaluate the reply
 * on top of the running code. The inspector opens no port, and the script is not paused.
 */
import { Worker } from 'node:worker_threads';

const replyKey = 'das.questions';
const questionAt = 256;
const replyAt = 512;

const serve = `
const { openSync, readSync, writeSync } = require('node:fs');
const { parentPort, workerData: { path } } = require('node:worker_threads');
const fd = openSync(path, 'r+'), question = new BigUint64Array(1);
let answered = 0n, isWaiting = false, session;
parentPort.once('message', () => setInterval(() => {
  readSync(fd, question, 0, 8, ${questionAt});
  if (isWaiting || question[0] === answered) return;
  [answered] = question;
  isWaiting = true;
  (session = new (require('node:inspector').Session)()).connectToMainThread();
  session.post('Runtime.evaluate', { expression: 'process[Symbol.for("${replyKey}")](' + question + ')' }, (_, reply) => {
    // With an open session, the main thread would wait for it at its exit.
    session.disconnect();
    isWaiting = false;
    try { writeSync(fd, '\\n' + reply.result.value + '\\n', ${replyAt}); } catch {}
  });
}, 250));`;

/**
 * Starts the thread, which sleeps until the returned function is called. So a worker without a job never wakes up.
 * If the limits of the job permit no thread, the worker does not reply.
 */
export function serveQuestions(state) {
  const reply = (id) => JSON.stringify({ id, items: listItems(state) });
  Object.defineProperty(process, Symbol.for(replyKey), { value: reply });
  const resourceLimits = { maxYoungGenerationSizeMb: 1, codeRangeSizeMb: 8, stackSizeMb: 1 };
  try {
    const options = {
      eval: true,
      workerData: { path: state.path },
      // The thread must not run the preloads of the script, which flags or NODE_OPTIONS can name.
      execArgv: [],
      env: {},
      stdout: true,
      stderr: true,
      resourceLimits,
    };
    const thread = new Worker(serve, options).on('error', () => {});
    thread.unref();
    return () => thread.postMessage(null);
  } catch {
    // The executor then lists only the oldest item.
    return () => {};
  }
}

const listItems = ({ overlap }) =>
  (overlap?.listRunning() ?? []).map(({ number, since }) => [number, Math.round(performance.now() - since)]);
