import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';

/** What an item does after its request: it waits for `ms`, and then ends in one of these ways. `spin` blocks its event loop for ever. */
export interface Order {
  readonly ms?: number;
  readonly end?: 'return' | 'throw' | 'crash' | 'hang' | 'spin';
}

/** The requests of one job. */
export class Effects {
  /** For each item, whether each of its runs has called itself a repeat. */
  readonly runs = new Map<number, boolean[]>();

  constructor(
    readonly url: string,
    /** `run` counts from 0. The reply waits for a promise. */
    readonly plan: (item: number, run: number) => Order | Promise<Order>,
  ) {}

  get total(): number {
    return [...this.runs.values()].reduce((sum, runs) => sum + runs.length, 0);
  }

  /** Returns the items that have run more than `most` times, in order. */
  listAbove(most: number): number[] {
    return [...this.runs].flatMap(([item, runs]) => (runs.length > most ? item : [])).sort((a, b) => a - b);
  }
}

/** A server outside the cluster that counts the effects of items, and tells each run what to do. */
export class Counter implements AsyncDisposable {
  readonly #jobs: Effects[] = [];
  readonly #server = createServer((request, response) => {
    const [, job, item, isRepeat] = request.url!.split('/').map(Number) as [number, number, number, number];
    const { runs, plan } = this.#jobs[job]!;
    const earlier = runs.get(item) ?? [];
    runs.set(item, [...earlier, isRepeat === 1]);
    void Promise.resolve(plan(item, earlier.length)).then(({ ms = 0, end = 'return' }) =>
      response.end(`${end} ${ms / 1_000}\n`),
    );
  });

  async listen(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  /** An item requests `URL/ITEM/IS_REPEAT`, and gets a line such as `crash 0.05`. */
  open(plan: Effects['plan'] = () => ({})): Effects {
    const { port } = this.#server.address() as AddressInfo;
    const effects = new Effects(`http://127.0.0.1:${port}/${this.#jobs.length}`, plan);
    this.#jobs.push(effects);
    return effects;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

/** Provides a counter to the tests of a file. */
export function counterForTests(): Counter {
  const counter = new Counter();
  beforeAll(() => counter.listen());
  afterAll(() => counter[Symbol.asyncDispose]());
  return counter;
}
