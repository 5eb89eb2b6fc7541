import { mkdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { currentTerm } from '@das/contracts';
import { getErrorMessage } from '@das/kernel';
import type { ServiceContext } from '@das/platform';
import { termReadMs } from '@das/executor-core';
import { replaceFileSync } from '@das/atomic-fs';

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

const name = 'highest-term';

/**
 * Stores the highest known term, so that requests of earlier leaders stay rejected after a restart or a crash of the machine.
 * The file is written once per leader. The write is synchronous, because no request may be accepted under a term that could be lost.
 */
export class TermFile {
  readonly #path: string;

  constructor(folder: string) {
    this.#path = join(folder, name);
  }

  /**
   * Returns the stored term, or 0 if the file is missing or unreadable. If the file is truncated, the returned term is too low. This is
   * safe, because the node still accepts the current leader, whose term is higher.
   */
  read(): number {
    try {
      const text = readFileSync(this.#path, 'utf8');
      const term = /^[1-9]\d{0,15}$/.test(text) ? Number(text) : 0;
      return Number.isSafeInteger(term) ? term : 0;
    } catch {
      return 0;
    }
  }

  /** Saves the term. @throws the system error if the disk rejects the write. The file then keeps the previous term. */
  write(term: number): void {
    mkdirSync(dirname(this.#path), { recursive: true });
    replaceFileSync(this.#path, String(term));
  }
}
