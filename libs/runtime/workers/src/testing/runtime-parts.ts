import type { BlockHead, OutputStream } from '@das/contracts';
import { drainEventLoop } from '@das/sandbox';
import type { ScriptFailure } from '../core/failures.js';
import type { RuntimeWorker } from '../ports/runtime.js';
import type { Page, RunResult, Work, WorkSink } from '../ports/work.js';
import type { ScriptJob } from '../ports/script.js';

/** The output of a part. */
export interface ReceivedOutput {
  end: RunResult;
  lines: string[];
  failures: Array<ScriptFailure & { item: number }>;
  pairs: Array<[bucket: number, line: string]>;
  blocks: Array<BlockHead & { text: string }>;
  received: number;
  /** What the items of a command have written, as Latin-1. `lines` has the standard output of each success as `$(…)` would. */
  streams: Record<OutputStream, string[]>;
}

const toLines = (raw: Uint8Array): string[] => Buffer.from(raw).toString().split('\n').slice(0, -1);

/** Runs one part and collects its output. */
export async function runPart(
  worker: RuntimeWorker,
  work: Work,
  sink: Partial<WorkSink> = {},
): Promise<ReceivedOutput> {
  const output = {
    lines: [],
    failures: [],
    pairs: [],
    blocks: [],
    received: work.range.from,
    streams: { stdout: [], stderr: [] },
  } as unknown as ReceivedOutput;
  output.end = await worker.run(work, {
    addResults: (items, lines) => {
      output.received += items;
      output.lines.push(...toLines(lines));
    },
    addPairs: (items, buckets) => {
      output.received += items;
      for (const { bucket, lines } of buckets)
        output.pairs.push(...toLines(lines).map((line): [number, string] => [bucket, line]));
    },
    addOutput: (item, stream, bytes) => {
      output.streams[stream][item] = (output.streams[stream][item] ?? '') + Buffer.from(bytes).toString('latin1');
    },
    addSuccess: () => {
      const text = Buffer.from(output.streams.stdout[output.received++] ?? '', 'latin1').toString();
      output.lines.push(JSON.stringify(text.replace(/\n$/, '')));
    },
    addFailure: (item, failure) => {
      output.received = item + 1;
      output.failures.push({ ...failure, item });
    },
    addLines: (lines) => void output.lines.push(...toLines(lines)),
    addBlock: async (head, lines) => void output.blocks.push({ ...head, text: Buffer.from(lines).toString() }),
    lock: async ({ name }) => ({ refusal: 'over', reason: `this test does not grant the lock ${name}` }),
    waitForStart: async () => ({ untilMs: Number.MAX_SAFE_INTEGER }),
    addBytes: async () => undefined,
    requestObject: async () => ({ refusal: 'object', reason: 'this test has no objects' }),
    ...sink,
  });
  // The output that the script has printed arrives separately, and possibly later than the end of the run.
  await drainEventLoop();
  return output;
}

/** Returns a Python script for a worker. */
export const createPythonJob = (text: string, params: Record<string, unknown> = {}): ScriptJob => ({
  job: 'j',
  node: 'n',
  language: 'python',
  filename: 'job.py',
  text,
  params,
});

/** Loads a Python script, and returns its result for item 0. If it fails, returns the failure in a list. */
export async function runPython(
  worker: RuntimeWorker,
  text: string,
  params?: Record<string, unknown>,
): Promise<unknown> {
  const failed = await worker.load(createPythonJob(text, params));
  if (failed !== undefined) return [failed];
  const { lines, failures } = await runPart(worker, mapRange(0, 1));
  return lines[0] === undefined ? failures : JSON.parse(lines[0]);
}

/** Returns a function that returns the given pages one after the other. The default value of `count` is the number of lines. */
export const createPages = (...pages: Array<Partial<Page> & { text: string }>): (() => Promise<Page | undefined>) => {
  const left = pages.map(({ text, count, source = 0 }) => {
    const raw = Buffer.from(text);
    return { raw, source, count: count ?? toLines(raw).length };
  });
  return async () => left.shift();
};

/** Properties of `Work` that are the same for all parts. */
export const base = { job: 'j', part: 'map:0-1', attempt: 1 };
/** Returns the work of a `map` part whose items are integers. */
export const mapRange = (from: number, to: number, buckets = 0, runMs?: number): Work => ({
  ...base,
  kind: 'map',
  range: { from, to },
  buckets,
  runMs,
  items: { base: 0 },
});
/** Returns the work of a `map` part whose items are given as JSON. */
export const mapItems = (items: readonly string[], buckets = 0): Work => ({
  ...base,
  kind: 'map',
  range: { from: 0, to: items.length },
  buckets,
  items: { pages: createPages({ text: items.map((item) => `${item}\n`).join('') }) },
});
/** Returns the work of a `map` part with nine items, of which only the items 1 and 2 are sent. */
export const cutWork = (): Work => ({
  ...base,
  kind: 'map',
  range: { from: 0, to: 9 },
  buckets: 0,
  items: { pages: createPages({ text: '1\n2\n' }) },
});
/** Properties of `Work` that are the same for all steps. */
export const step = { ...base, range: { from: 0, to: 1 } };
/** Returns the work of `split`. `stored`: the blocks that an earlier attempt has stored. */
export const splitWork = (stored: readonly BlockHead[] = [], itemsMax?: number): Work => {
  const pages = stored.length === 0 ? [] : [stored];
  return { ...step, kind: 'split', readStored: async () => pages.shift(), itemsMax };
};
