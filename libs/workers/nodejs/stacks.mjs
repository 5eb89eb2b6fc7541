/**
 * Tells the executor where the items are. A thread reads the questions from the state file, and has the inspector of V8 evaluate the reply
 * on top of the running code. The inspector opens no port, and the script is not paused.
 */
import { Worker } from 'node:worker_threads';
import { createRequire } from 'node:module';

const framesMax = 40;
const stackChars = 16_000;
const replyKey = 'das.stacks';
const questionAt = 256;
const kindItems = 1;

const serve = `
const { openSync, readSync, writeSync } = require('node:fs');
const { parentPort, workerData: { path } } = require('node:worker_threads');
const fd = openSync(path, 'a+'), question = new BigUint64Array(3);
let answered = 0n, isWaiting = false, session;
parentPort.once('message', () => setInterval(() => {
  readSync(fd, question, 0, 24, ${questionAt});
  if (isWaiting || question[0] === answered) return;
  [answered] = question;
  isWaiting = true;
  (session = new (require('node:inspector').Session)()).connectToMainThread();
  session.post('Runtime.evaluate', { expression: 'process[Symbol.for("${replyKey}")](' + question + ')' }, (_, reply) => {
    // With an open session, the main thread would wait for it at its exit.
    session.disconnect();
    isWaiting = false;
    try { writeSync(fd, '\\n' + reply.result.value + '\\n'); } catch {}
  });
}, 250));`;

/**
 * Starts the thread, which sleeps until the returned function is called. So a worker without a job never wakes up.
 * If the limits of the job permit no thread, the job runs without stacks.
 */
export function serveStacks(state, sources) {
  const findWaits = watchWaits(state);
  const reply = (id, kind, item) =>
    JSON.stringify({ id, ...(kind === kindItems ? listItems(state) : describe(state, sources, findWaits, item - 1)) });
  Object.defineProperty(process, Symbol.for(replyKey), { value: reply });
  const resourceLimits = { maxYoungGenerationSizeMb: 1, codeRangeSizeMb: 8, stackSizeMb: 1 };
  try {
    const options = {
      eval: true,
      workerData: { path: state.path },
      execArgv: [],
      stdout: true,
      stderr: true,
      resourceLimits,
    };
    const thread = new Worker(serve, options).on('error', () => {});
    thread.unref();
    return () => thread.postMessage(null);
  } catch {
    // The executor reports that the worker does not reply.
    return () => {};
  }
}

const listItems = ({ overlap }) => ({
  items: (overlap?.listRunning() ?? []).map(({ number, since }) => [number, Math.round(performance.now() - since)]),
});

/** `wanted`: the number of an item, or -1 for the oldest one. */
function describe(state, sources, findWaits, wanted) {
  const running = state.overlap?.listRunning() ?? [];
  const item = (running.find(({ number }) => number === wanted) ?? running[0])?.number ?? state.item;
  const now = formatCalls(undefined, sources);
  const active = state.findActiveItem() ?? item;
  if (now !== '' && active === item) return { item, stack: now };
  if (now !== '')
    return { item, stack: now, note: `The item cannot continue, because item ${active + 1} occupies the thread here.` };
  const stack = findWaits(item)
    .map((wait) => formatCalls(wait, sources))
    .findLast((text) => text !== '');
  const last =
    stack === undefined ? 'JavaScript keeps no stack for it' : 'This is its last call of setTimeout or fetch';
  return { item, stack, note: `The item waits for a promise. ${last}.` };
}

/**
 * Returns the script's frames of an error, or of the running code. Uses no regular expression, because the interrupted script possibly
 * reads the last match from `RegExp`.
 */
function formatCalls(error, sources) {
  const { prepareStackTrace, stackTraceLimit } = Error;
  Object.assign(Error, { prepareStackTrace: (_, calls) => calls, stackTraceLimit: framesMax });
  const calls = (error ?? new Error()).stack;
  Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  const lines = (Array.isArray(calls) ? calls : []).flatMap((call) => {
    const file = call.getFileName();
    if (!file || file === '[eval]' || file.startsWith('das:') || file.startsWith('node:')) return [];
    const { line, text } = sources.locate(file, call.getLineNumber(), call.getColumnNumber());
    return [`  at ${call.getFunctionName() ?? '<anonymous>'} (${file}:${line})`, ...(text ? [`    ${text}`] : [])];
  });
  return lines.join('\n').slice(0, stackChars);
}

/*
 * Records where the script starts to wait. V8 cannot tell where a suspended async function is, and hooks for all promises would slow down
 * every script. So only calls are recorded that take a millisecond anyway.
 */

/** Libraries start timers of their own after the call of the script. */
const waitsPerItem = 8;
const itemsMax = 2_000;

/** Starts to record. Returns a function that lists the last waits of an item as errors, the newest last. */
function watchWaits(state) {
  const waits = new Map();
  const apply = (target, self, args) => {
    const item = state.findActiveItem();
    if (state.overlap === undefined && !waits.has(item)) waits.clear();
    waits.set(item, [...(waits.get(item) ?? []).slice(1 - waitsPerItem), new Error()]);
    if (waits.size > itemsMax) forgetEnded(waits, state.overlap?.listRunning() ?? []);
    return Reflect.apply(target, self, args);
  };
  // An import would copy the functions of the module before they are replaced.
  const timers = createRequire('/')('node:timers/promises');
  for (const [owner, name] of [
    [globalThis, 'setTimeout'],
    [globalThis, 'fetch'],
    [timers, 'setTimeout'],
  ])
    owner[name] = new Proxy(owner[name], { apply });
  return (item) => waits.get(item) ?? [];
}

function forgetEnded(waits, running) {
  const numbers = new Set(running.map(({ number }) => number));
  for (const item of waits.keys()) if (!numbers.has(item)) waits.delete(item);
}
