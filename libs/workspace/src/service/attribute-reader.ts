import type { FileReply, FileRequest } from '@das/contracts';
import { Helper } from './helper.js';
import type { Inspector } from './inspector.js';
import { RefusalError } from './refusal.js';
import { withWalker } from './walker.js';

/** Answers the requests for extended attributes. It has its own helper, which never waits for a replay. */
export class AttributeReader {
  readonly #helper = new Helper();
  #isClosed = false;

  constructor(private readonly inspector: Inspector) {}

  /** An access control list is a part of the mode. The value of another attribute counts as content. @throws RefusalError. */
  async read({ path }: Extract<FileRequest, { ask: 'attributes' }>): Promise<FileReply> {
    const { zone, stats } = withWalker((walker) => this.inspector.look(walker, path, true));
    if (zone === 'hidden') throw new RefusalError({ kind: 'read', path, detail: 'hidden' });
    if (stats === undefined) return { answer: 'attributes', attributes: [] };
    const { attributes } = await this.#helper.ask('attributes', { path }).finally(() => this.#isClosed && this.close());
    const isWithheld = (name: string): boolean => zone === 'private' && name.startsWith('user.');
    return {
      answer: 'attributes',
      attributes: attributes.map((one) => (isWithheld(one.name) ? { name: one.name } : one)),
    };
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#helper.close();
  }
}
