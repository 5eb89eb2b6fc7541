/* The start of a pool is a call that only loads the module. This file waits for it, and reports the reason for a delay. */
import { ProblemError } from '@das/api-client';
import { api } from '@das/contracts';
import { withTimeout } from '@das/kernel';
import type { Connection } from '../connection.js';
import { JobError } from '../errors.js';
import { escapeControls } from '../hints.js';
import { readThrown } from './error-values.js';

/** Default for the time that a start waits for its worker (ms). */
export const defaultStartMs = 30_000;
/** Interval at which a start asks why its job waits (ms). */
const askEveryMs = 2_000;

export interface StartingPool {
  readonly name: string;
  readonly connection: Connection;
  readonly warn: (message: string) => void;
  /** Returns the ID of the job that gets the calls, as soon as there is one. */
  readonly findJob: () => string | undefined;
}

/**
 * Resolves with true when `loading` has resolved. If the cluster has no place for a worker, or needs more than `waitMs`, warns and resolves
 * with false, because a deployment must not depend on the load of the cluster.
 * @throws the other errors of `loading`.
 */
export async function waitForStart(pool: StartingPool, loading: Promise<unknown>, waitMs: number): Promise<boolean> {
  const { name, connection } = pool;
  const release = connection.hold();
  const wait = new WaitReason(pool);
  connection.note(`the pool ${name} starts a worker`);
  try {
    const loaded = loading.then(() => true);
    const isReady = await withTimeout(connection.clock, waitMs, loaded, () => false);
    if (isReady) connection.note(`the pool ${name} is ready`);
    else continueInBackground(pool, loading, `after ${waitMs / 1_000} s. ${wait.text}`);
    return isReady;
  } catch (thrown) {
    if (!lacksMachine(thrown)) throw thrown;
    pool.warn(
      `the pool ${name} is not checked, and its calls fail until a machine fits: ${readThrown(thrown).message}`,
    );
    return false;
  } finally {
    wait.close();
    release();
  }
}

const lacksMachine = (thrown: unknown): boolean =>
  (thrown instanceof ProblemError ? thrown.problem : thrown instanceof JobError ? thrown : undefined)?.code ===
  'NODE_NONE_FITS';

function continueInBackground({ name, connection, warn }: StartingPool, loading: Promise<unknown>, why: string): void {
  warn(`the pool ${name} has no worker ${why} The start continues in the background, and calls wait for it`);
  loading.then(
    () => connection.note(`the pool ${name} is ready`),
    (thrown: unknown) => {
      const isClosed = thrown instanceof DOMException && thrown.name === 'AbortError';
      if (!isClosed) warn(`the pool ${name} could not start a worker: ${readThrown(thrown).message}`);
    },
  );
}

/** Asks the cluster why a pool has no worker yet, and reports each new reason. */
class WaitReason {
  text = 'The cluster has not accepted its code yet.';
  readonly #stop = new AbortController();

  constructor(private readonly pool: StartingPool) {
    const cancel = pool.connection.clock.callEvery(askEveryMs, () => void this.#ask());
    this.#stop.signal.addEventListener('abort', cancel);
  }

  close(): void {
    this.#stop.abort();
  }

  /** The call itself reports it if the cluster is lost. */
  async #ask(): Promise<void> {
    const { name, connection, findJob } = this.pool;
    const job = findJob();
    if (job === undefined) return;
    const view = await connection.call(api.getJob, { job }, { signal: this.#stop.signal }).catch(() => undefined);
    if (view === undefined) return;
    // An open job waits for input when its only item runs.
    const { waiting } = view;
    const text = waiting === undefined || waiting.code === 'input' ? 'A worker is loading the module.' : waiting.text;
    if (text !== this.text) connection.note(`the pool ${name} waits. ${escapeControls(text)}`);
    this.text = text;
  }
}
