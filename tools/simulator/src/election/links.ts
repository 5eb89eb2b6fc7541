import type { ClusterOptions } from './cluster-options.js';

/** Delays and loss of messages. See {@link ClusterOptions}. */
export type LinkOptions = Pick<ClusterOptions, 'latencyMs' | 'loss' | 'duplicates' | 'stragglers'>;

/** A straggler is a message with an unusually long delay. Its delay is multiplied by this factor. */
const stragglerFactor = 10;

/** Links between the nodes and to the stores. They delay and lose messages, and a test can cut them. */
export class Links {
  /** Share of lost messages. Tests may change it. */
  loss: number;
  readonly #cuts = new Set<string>();
  readonly #latency: readonly [number, number];

  constructor(
    private readonly rng: () => number,
    private readonly options: LinkOptions,
  ) {
    this.loss = options.loss ?? 0;
    this.#latency = options.latencyMs ?? [1, 4];
  }

  cut(a: string, b: string): void {
    this.cutOneWay(a, b);
    this.cutOneWay(b, a);
  }
  cutOneWay(from: string, to: string): void {
    this.#cuts.add(`${from}>${to}`);
  }
  heal(): void {
    this.#cuts.clear();
  }
  isCut(from: string, to: string): boolean {
    return this.#cuts.has(`${from}>${to}`);
  }

  decideAtRandom(share: number): boolean {
    return this.rng() < share;
  }
  pickNumber(max: number): number {
    return this.rng() * max;
  }

  /** Decides at random whether the next message is lost. */
  isMessageLost(): boolean {
    return this.rng() < this.loss;
  }

  /** Returns how many copies of a message arrive. A node always receives its own messages. */
  countCopies(from: string, to: string): number {
    if (from !== to && (this.isCut(from, to) || this.isMessageLost())) return 0;
    return this.rng() < (this.options.duplicates ?? 0) ? 2 : 1;
  }

  /** Returns the one-way delay (ms). */
  chooseDelay(): number {
    const [min, max] = this.#latency;
    const usual = min + Math.floor(this.rng() * (max - min + 1));
    return this.rng() < (this.options.stragglers ?? 0) ? usual * stragglerFactor : usual;
  }
}
