import type { Duplex } from 'node:stream';
import type { Pages, Work } from '../ports/work.js';
import type { ExecutorMessage } from './executor-messages.js';
import type { RunReceiver } from './run-receiver.js';

/** Sends the input of parts to one worker. */
export class InputFeeder {
  #reads = 0;

  /** `send` returns whether the channel takes more data. */
  constructor(
    private readonly channel: Duplex,
    private readonly send: (message: ExecutorMessage) => boolean,
  ) {}

  /** True while the source of the input has not replied. */
  get isReading(): boolean {
    return this.#reads > 0;
  }

  /** Sends the input of a part. Stops when the run has ended, because the worker would ignore further input. */
  async feed(work: Work, receiver: RunReceiver): Promise<void> {
    if (work.kind === 'map') {
      if (!('pages' in work.items)) return;
      let left = work.range.to - work.range.from;
      await this.#feedPages(work.items.pages, receiver, ({ count }) => ((left -= count), count));
      // The pages ended before the part. This frame ends the run, and the items without input stay unfinished.
      if (left > 0 && !receiver.ended) this.send({ type: 'inputEnded' });
    } else if (work.kind === 'split') {
      for (
        let heads = await this.#trackWait(work.readStored());
        heads !== undefined;
        heads = await this.#trackWait(work.readStored())
      )
        this.send({ type: 'earlierBlocks', json: heads });
      this.send({ type: 'inputEnded' });
    } else {
      const { pages } = work;
      if (pages === undefined) return;
      await this.#feedPages(pages, receiver, ({ source }) => source);
      if (!receiver.ended) this.send({ type: 'inputEnded' });
    }
  }

  async #feedPages(
    pages: Pages,
    receiver: RunReceiver,
    numberOf: (page: { count: number; source: number }) => number,
  ): Promise<void> {
    for (
      let page = await this.#trackWait(pages());
      page !== undefined && !receiver.ended;
      page = await this.#trackWait(pages())
    ) {
      const isWritable = this.send({ type: 'page', number: numberOf(page), bytes: page.raw });
      if (!isWritable) await new Promise<void>((resolve) => callAtEventOrClose(this.channel, 'drain', resolve));
    }
  }

  async #trackWait<T>(promise: Promise<T>): Promise<T> {
    this.#reads += 1;
    try {
      return await promise;
    } finally {
      this.#reads -= 1;
    }
  }
}

export function callAtEventOrClose(channel: Duplex, event: 'drain' | 'end', then: () => void): void {
  if (channel.destroyed) return then();
  const finish = (): void => {
    channel.off(event, finish).off('close', finish);
    then();
  };
  channel.on(event, finish).on('close', finish);
}
