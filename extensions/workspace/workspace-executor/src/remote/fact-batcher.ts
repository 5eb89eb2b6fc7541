import { type PathFacts, fileMessagePaths } from '@das/contracts/file-protocol';
import { FallbackError } from '@das/path-rules';
import { type FileLink, createInvalidError } from './file-link.js';

interface Batch {
  readonly paths: string[];
  readonly facts: Promise<readonly PathFacts[]>;
}

/** Joins the questions about paths that arise together into few requests. */
export class FactBatcher {
  #batch: Batch | undefined;

  constructor(private readonly link: Pick<FileLink, 'ask'>) {}

  /** @throws the errors of the link; FallbackError if the whole request is refused, which counts only for a part that needs the answer. */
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
    if (reply.answer === 'refused') throw new FallbackError(reply.refusal);
    if (reply.answer !== 'stat' || reply.facts.length !== paths.length) throw createInvalidError();
    return reply.facts;
  }
}
