import { currentTerm } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import type { ServiceContext } from '@das/platform';
import { termReadMs } from '@das/execution';
import type { TermFile } from './term-file.js';

/** Stores the highest known term. If a message has a lower term, asks the store for the current term. */
export class TermGuard {
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly context: Pick<ServiceContext, 'clock' | 'bus' | 'log'>,
    private readonly file: TermFile,
  ) {}

  read(): number {
    return this.file.read();
  }

  keep(term: number): void {
    try {
      this.file.write(term);
    } catch (error) {
      this.context.log.warn({ term, err: error }, `the highest term could not be saved: ${getErrorMessage(error)}`);
    }
  }

  /**
   * Requests the current term from the store. Call this after a request with a lower term was rejected. Usually, an earlier leader sent
   * that request. But if the database was replaced by a new one, the terms start again, and the lower term is valid.
   */
  ask(onTerm: (term: number) => void): void {
    const now = this.context.clock.monotonic();
    if (now - this.#askedMs < termReadMs) return;
    this.#askedMs = now;
    this.context.bus.request(currentTerm, {}).then(
      ({ body }) => onTerm(body.term),
      () => undefined,
    );
  }
}
