import type { FallbackReason } from '@das/contracts';
import { type PathFacts, fileMessagePaths } from '@das/contracts/file-protocol';
import { type FileLink, createInvalidError } from './file-link.js';

/** The file service has refused a whole request. It counts only for a part that needs the answer. */
export class RequestFallbackError extends Error {
  constructor(readonly fallback: FallbackReason) {
    super('the file service has refused the request');
  }
}

interface Batch {
  readonly paths: string[];
  readonly facts: Promise<readonly PathFacts[]>;
}

/** Joins the questions about paths that arise together into few requests. */
export class FactBatcher {
  #batch: Batch | undefined;

  constructor(private readonly link: Pick<FileLink, 'ask'>) {}

  /** @throws the errors of the link; RequestFallbackError. */
  async ask(path: string): Promise<PathFacts> {
    if (this.#batch === undefined || this.#batch.paths.length === fileMessagePaths) {
      const paths: string[] = [];
      this.#batch = { paths, facts: Promise.resolve().then(() => this.#send(paths)) };
    }
    const at = this.#batch.paths.push(path) - 1;
    return (await this.#batch.facts)[at]!;
  }

  async #send(paths: string[]): Promise<readonly PathFacts[]> {
    if (this.#batch?.paths === paths) this.#batch = undefined;
    const reply = await this.link.ask({ ask: 'stat', paths });
    if (reply.answer === 'refused') throw new RequestFallbackError(reply.refusal);
    if (reply.answer !== 'stat' || reply.facts.length !== paths.length) throw createInvalidError();
    return reply.facts;
  }
}
