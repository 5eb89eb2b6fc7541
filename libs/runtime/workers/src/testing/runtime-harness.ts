import type { Exit } from '@das/sandbox';
import type { RuntimeWorker } from '../ports/runtime.js';
import type { Work } from '../ports/work.js';
import type { ScriptJob, ScriptText } from '../ports/script.js';
import type { ReceivedOutput } from './runtime-parts.js';

/** A started worker, with its output and the functions that stop it. */
export interface WorkerHarness {
  readonly worker: RuntimeWorker;
  /** Returns the output that the worker has printed so far. */
  prints(): string;
  /** Requests the worker to stop, and kills it after a timeout. Resolves when it has exited. */
  cancel(graceMs?: number): Promise<Exit>;
  kill(): void;
}
export interface RuntimeHarness {
  /** Additional properties that the runtime needs to load the scripts of the contract tests. */
  readonly more?: Partial<ScriptJob>;
  /** Starts a worker that has not loaded a script. */
  fresh(): Promise<WorkerHarness>;
  close(): Promise<void>;
}

/** The functions that the contract tests of a runtime use. Every runtime must pass these tests. */
export interface StartHarness {
  /** Like `it` of Jest, but skips the contract tests that the language cannot pass. */
  readonly it: (title: string, test: () => Promise<void>, timeoutMs?: number) => void;
  fresh(): Promise<WorkerHarness>;
  /** Returns the text as a script, with the language and the file name that {@link RuntimeScripts} specifies. */
  code(text: string): ScriptText;
  /** Starts a worker and loads the script. */
  load(text: string, params?: Record<string, unknown>): Promise<WorkerHarness>;
  /** Runs one part in a new worker. */
  mapped(text: string, work: Work): Promise<ReceivedOutput>;
}

/** Starts a harness before the tests of a `describe` block, and closes it after them. Returns functions that start its workers. */
export function useWorkers(start: () => Promise<RuntimeHarness>) {
  let harness: RuntimeHarness;
  beforeAll(async () => {
    harness = await start();
  });
  afterAll(() => harness?.close());
  const fresh = (): Promise<WorkerHarness> => harness.fresh();
  /** Starts a worker and loads a script. The test fails if the script cannot be loaded. */
  const load = async (script: ScriptText & Partial<ScriptJob>): Promise<WorkerHarness> => {
    const loaded = await fresh();
    const failure = await loaded.worker.load({ job: 'j', node: 'n', params: {}, ...script, ...harness.more });
    expect(failure).toBeUndefined();
    return loaded;
  };
  return { fresh, load };
}
