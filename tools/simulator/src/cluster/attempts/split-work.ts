import type { BlockHead } from '@das/contracts';
import { toPartOutcome } from '@das/executor-core';
import { type AttemptRun, type Work, noOutput } from './attempt-run.js';
import { createBlocks } from '../../script.js';

/** A worker that runs `split`. If an earlier attempt stored the same blocks, the worker continues after them. */
export class SplitWork implements Work {
  #hasEnded = false;
  readonly #unstable: boolean;
  readonly #blocks: ReturnType<typeof createBlocks>;

  constructor(private readonly run: AttemptRun) {
    const { plan, assignment } = run;
    this.#unstable = assignment.generation === 1 && assignment.tries < plan.unstableTries;
    this.#blocks = createBlocks(plan, this.#unstable);
  }

  start(): void {
    this.#compareStored(-1, []);
  }
  crash(): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    this.run.handleStepCrash();
  }

  #compareStored(after: number, before: readonly BlockHead[]): void {
    const { job, generation } = this.run.assignment;
    this.run.ask('listBlocks', { job, generation, after }, ({ reply }) => {
      const stored = [...before, ...reply.blocks];
      const last = reply.blocks.at(-1);
      if (reply.more && last !== undefined) return this.#compareStored(last.no, stored);
      const differs = stored.some(({ no, digest }) => this.#blocks[no]?.head.digest !== digest);
      if (differs && !this.#hasEnded) return this.#restart('its items differ from the items of an earlier attempt');
      this.#yield(stored.length);
    });
  }

  #yield(no: number): void {
    const { plan } = this.run;
    const block = this.#blocks[no];
    const items = block === undefined ? 1 : block.head.to - block.head.from;
    this.run.runAfter(items * plan.msPerItem * 0.2, () => {
      if (this.#hasEnded) return;
      if (this.#unstable && no > this.run.assignment.tries) return this.crash();
      if (block === undefined) this.#finish();
      else this.#append(no, block);
    });
  }

  #append(no: number, { head, raw }: ReturnType<typeof createBlocks>[number]): void {
    const { job, generation } = this.run.assignment;
    const request = { job, generation, block: head, attempt: this.run.getRef() };
    this.run.ask(
      'appendBlock',
      request,
      ({ reply }) => {
        if (this.#hasEnded) return;
        if (reply.outcome === 'different') return this.#restart(`block ${no} differs`);
        if (reply.outcome === 'staleAttempt' || reply.outcome === 'jobEnded') return this.run.giveBack(reply.outcome);
        this.#yield(no + 1);
      },
      raw,
    );
  }

  #finish(): void {
    this.#hasEnded = true;
    const items = this.#blocks.at(-1)?.head.to ?? 0;
    this.run.handleResult({ outcome: toPartOutcome({ from: 0, to: 1 }, 1), output: noOutput, sealed: { items } });
  }

  #restart(reason: string): void {
    this.#hasEnded = true;
    this.run.ask('restartSplit', { attempt: this.run.getRef(), reason }, ({ reply }) =>
      this.run.giveBack(reply.outcome === 'jobEnded' ? 'jobEnded' : 'staleAttempt'),
    );
  }
}
