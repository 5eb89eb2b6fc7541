import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import type { FileAttribute, FileChange } from '@das/contracts/file-protocol';
import { tryOr } from '@das/kernel';
import { type Range, type ReplayPlan, createHelperCommand } from '@das/local-workspaces';
import { toFallbackReason } from './fallback.js';
import { FallbackError } from '@das/path-rules';

/** A change with its staged file. `origin` is the file that a write changes, or the staged file that a link names. */
export type SealedChange = FileChange & {
  readonly staged: string;
  readonly ranges: readonly Range[];
  readonly origin: string | undefined;
};

/** The outcome of a request for one part of a group. It is empty after a success. */
export interface PartOutcome {
  readonly code?: string;
  readonly path?: string | null;
  /** Another process has this file open. */
  readonly openPath?: string;
  /** The index of a step counted across all batches. */
  readonly failed?: number;
  readonly reason?: string;
}

/** The requests to python/replay.py, and their replies. */
interface Calls {
  attributes: [{ path: string }, { attributes: FileAttribute[] }];
  /** Then waits for the lock. It ends with `replay`, or with the process. */
  seal: [{ parts: readonly (readonly SealedChange[])[]; lock: string }, PartOutcome[]];
  prepare: [
    { parts: readonly { draft: string; progress: string; rewritten: readonly string[]; saved: readonly string[] }[] },
    PartOutcome[],
  ];
  /** Takes the lock if that is necessary. */
  replay: [{ plans: readonly (ReplayPlan & { record: string })[]; lock: string }, PartOutcome[]];
}

interface Reply {
  readonly value?: unknown;
  readonly code?: string;
}

interface Running {
  readonly child: ChildProcessByStdio<Writable, Readable, null>;
  readonly waiting: Array<(reply: Reply) => void>;
  readonly closed: Promise<void>;
}

/** The helper has ended before its reply. A replay may be partly made. */
export class HelperEndedError extends FallbackError {
  constructor() {
    super({ kind: 'unsupported', detail: 'uses files in a way that needs Python 3.9 or newer on your machine' });
  }
}

/** A Python process for the calls that Node.js lacks. It starts with the first request, and answers in order. */
export class Helper {
  #running: Running | undefined;

  /** @throws FallbackError. After a HelperEndedError, the next request starts a new process. */
  async ask<Ask extends keyof Calls>(ask: Ask, request: Calls[Ask][0]): Promise<Calls[Ask][1]> {
    const { child, waiting } = (this.#running ??= this.#start());
    child.stdin.write(`${JSON.stringify({ ask, ...request })}\n`);
    const { value, code } = await new Promise<Reply>((resolve) => waiting.push(resolve));
    if (value !== undefined) return value as Calls[Ask][1];
    throw code === undefined ? new HelperEndedError() : new FallbackError(toFallbackReason({ code }));
  }

  /** Resolves when the process has answered all requests, and has ended. */
  async close(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    running?.child.stdin.end();
    await running?.closed;
  }

  #start(): Running {
    const [python, args] = createHelperCommand('extensions/workspace/file-service/python/replay.py', 'file helper');
    // Ctrl-C must not interrupt a replay.
    const child = spawn(python, args, { cwd: '/', detached: true, stdio: ['pipe', 'pipe', 'ignore'] });
    const waiting: Running['waiting'] = [];
    for (const emitter of [child, child.stdin]) emitter.on('error', () => undefined);
    createInterface({ input: child.stdout }).on('line', (line) =>
      waiting.shift()?.(tryOr(() => JSON.parse(line) as Reply, {})),
    );
    const closed = new Promise((resolve) => child.once('close', resolve)).then(() => {
      if (this.#running?.child === child) this.#running = undefined;
      for (const settle of waiting.splice(0)) settle({});
    });
    return { child, waiting, closed };
  }
}
