/* Tells the readiness probe of a server whether its pools can run calls. */
import { api } from '@das/contracts';
import { withTimeout } from '@das/kernel';
import type { Connection } from '../connection.js';
import type { Readiness, ReadinessOptions } from '../types.js';
import type { Caller } from './caller.js';
import { readThrown } from './error-values.js';

/** Default for the duration of a check (ms). The checks of `@nestjs/terminus` have the same. */
const defaultTimeoutMs = 1_000;

/** Returns the state of several pools in the format of a health indicator. Never rejects. */
export async function checkReadiness<Key extends string>(
  callers: readonly Caller[],
  key: Key,
  { timeoutMs = defaultTimeoutMs }: ReadinessOptions = {},
): Promise<Readiness<Key>> {
  const obstacles = await Promise.all(callers.map((caller) => caller.findObstacle(timeoutMs)));
  const message = [...new Set(obstacles)].filter((obstacle) => obstacle !== undefined).join('; ');
  return { [key]: message === '' ? { status: 'up' } : { status: 'down', message } } as Readiness<Key>;
}

/** The check of one pool. Once the module has loaded, it makes no call, because that would wait behind the calls of a busy pool. */
export class ReadinessCheck {
  #isLoaded = false;
  #loadProblem = 'no worker has loaded the module yet';
  #loading: Promise<unknown> | undefined;

  /** `load` lets a worker load the module. */
  constructor(
    private readonly connection: Connection,
    private readonly load: () => Promise<unknown>,
  ) {}

  noteLoaded(): void {
    this.#isLoaded = true;
  }

  noteLoadFailure(thrown: unknown): void {
    this.#isLoaded = false;
    this.#loadProblem = `no worker can load the module: ${readThrown(thrown).message}`;
  }

  /** See {@link Caller.findObstacle}. */
  async findObstacle(timeoutMs: number): Promise<string | undefined> {
    const { connection } = this;
    // A probe is no reason to start a cluster that has stopped.
    const release = connection.hold('clean-up');
    const stop = new AbortController();
    let hasResponded = false;
    const check = async (): Promise<string | undefined> => {
      const { nodes } = await connection.call(api.listNodes, {}, { signal: stop.signal });
      hasResponded = true;
      if (!nodes.some(({ state }) => state === 'alive')) return 'the cluster has no live node';
      if (!this.#isLoaded) await this.#loadOnce();
      return this.#isLoaded ? undefined : this.#loadProblem;
    };
    const explainDelay = (): string =>
      hasResponded ? this.#loadProblem : `the cluster has not responded within ${timeoutMs} ms`;
    const checking = check().catch((thrown: unknown) => readThrown(thrown).message);
    return withTimeout(connection.clock, timeoutMs, checking, explainDelay).finally(() => {
      stop.abort();
      release();
    });
  }

  /** The load continues after the check has given up, and later checks share it. */
  #loadOnce(): Promise<unknown> {
    return (this.#loading ??= this.load()
      .catch((thrown: unknown) => this.noteLoadFailure(thrown))
      .finally(() => (this.#loading = undefined)));
  }
}
