import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { PassThrough } from 'node:stream';
import type { Clock } from '@das/kernel';
import { type Exit, Scratch, type LaunchedProcess } from '@das/sandbox';
import { testNodeLimits } from '@das/sandbox/testing';
import type { StartOptions } from '../pool/start-worker.js';
import { WorkerExitedError } from '../ports/errors.js';
import type { Runtime, RuntimeWorker, WorkerStateFile } from '../ports/runtime.js';

const noLimitHits = { memory: 0, processes: 0 };

/** A fake process. It exits when it receives a signal, or when the test calls `end`. */
export class FakeProcess implements LaunchedProcess {
  readonly channel = new PassThrough();
  readonly stdout = new PassThrough();
  readonly stderr = new PassThrough();
  readonly exited: Promise<Exit>;
  readonly signals: string[] = [];
  #exit!: (exit: Exit) => void;

  constructor(readonly pid = 4_000_000) {
    this.exited = new Promise((resolve) => (this.#exit = resolve));
  }
  signal(signal: 'SIGTERM' | 'SIGKILL'): void {
    this.signals.push(signal);
    this.end({ code: null, signal });
  }
  async bind(folder: string): Promise<string> {
    return folder;
  }
  async resize(): Promise<void> {}
  end(exit: Exit): void {
    this.#exit(exit);
  }
}

/**
 * The dependencies for the start of workers, without real processes. `did` contains the calls that the fake reaper and the fake state file
 * received.
 */
export interface FakeStart extends StartOptions {
  readonly did: string[];
  readonly faults: unknown[];
  folders(): Promise<string[]>;
  close(): Promise<void>;
}

/**
 * Returns the dependencies for the start of workers. `launch` returns the fake process, or throws. The workers have the user ID of this
 * process, because only root can create files for other users.
 */
export async function fakeStart(
  clock: Clock,
  launch: () => LaunchedProcess,
  { createStateFile, ...more }: Partial<Runtime> & Pick<StartOptions, 'createStateFile'> = {},
): Promise<FakeStart> {
  const root = await mkdtemp(join(tmpdir(), 'das-start-'));
  const uid = process.getuid?.() ?? null;
  const did: string[] = [];
  const faults: unknown[] = [];
  let marks = 0;
  const runtime: Runtime = {
    createCommand: () => ({ file: 'fake', args: [], env: {} }),
    attach: ({ exited }) => attachFakeWorker(exited),
    ...more,
  };
  return {
    runtime,
    createStateFile: createStateFile ?? createFakeStateFile(() => void did.push('close')),
    clock,
    did,
    faults,
    limits: testNodeLimits,
    scratch: new Scratch(root),
    createId: () => `m${(marks += 1)}`,
    onFault: (error) => void faults.push(error),
    launcher: { launch: async () => launch() },
    reaper: {
      claim: async () => {
        did.push('claim');
        return uid;
      },
      release: () => void did.push('release'),
      watch: () => void did.push('watch'),
      limit: async () => undefined,
      limitHits: async () => noLimitHits,
      spare: () => undefined,
      end: async () => {
        did.push('end');
        return noLimitHits;
      },
    },
    folders: () => readdir(root),
    close: () => rm(root, { recursive: true, force: true }),
  };
}

/** Returns a function that creates a fake state file. `close` is called when the state file is closed. */
export const createFakeStateFile = (close: () => void) => async (): Promise<WorkerStateFile> => ({
  readPosition: () => ({ item: undefined, counter: 0 }),
  readRecords: () => Buffer.alloc(0),
  reset: () => undefined,
  haltPart: () => undefined,
  setLease: () => undefined,
  requestStop: () => undefined,
  mailbox: { post: () => undefined, read: () => '' },
  close: async () => close(),
});

export function attachFakeWorker(exited: Promise<Exit>): RuntimeWorker {
  return {
    ready: Promise.resolve(),
    inspect: async ({ filename }) =>
      filename === 'quick.py' ? {} : Promise.reject(new WorkerExitedError(await exited)),
    load: async () => undefined,
    run: async () => ({ kind: 'gone', exit: await exited }),
    readPosition: () => ({ item: undefined, counter: 0 }),
    requestStop: () => undefined,
    readBegunEnd: () => 0,
    haltPart: () => undefined,
    setLease: () => undefined,
    readRecords: () => Buffer.alloc(0),
    cutRun: () => undefined,
    waitsForUs: false,
    places: undefined as never,
  };
}
