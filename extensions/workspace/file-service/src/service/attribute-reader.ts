import type { FileReply } from '@das/contracts/file-protocol';
import { Helper } from './helper.js';
import type { Inspector } from './inspector.js';
import { FallbackError } from '@das/path-rules';
import { withWalker } from './walker.js';

/** Answers the requests for extended attributes. It has its own helper, which never waits for a replay. */
export class AttributeReader {
  readonly #helper = new Helper();
  readonly #guesses = new Map<string, Promise<boolean>>();
  #isClosed = false;

  constructor(private readonly inspector: Inspector) {}

  /** An access control list is a part of the mode. The value of another attribute counts as content. @throws FallbackError. */
  async read({ path }: { readonly path: string }): Promise<Extract<FileReply, { answer: 'attributes' }>> {
    const { zone, stats } = withWalker((walker) => this.inspector.look(walker, path, true));
    if (zone === 'hidden') throw new FallbackError({ kind: 'read', path, detail: 'hidden' });
    if (stats === undefined) return { answer: 'attributes', attributes: [] };
    const { attributes } = await this.#helper.ask('attributes', { path }).finally(() => this.#isClosed && this.close());
    const isWithheld = (name: string): boolean => zone === 'private' && name.startsWith('user.');
    return {
      answer: 'attributes',
      attributes: attributes.map((one) => (isWithheld(one.name) ? { name: one.name } : one)),
    };
  }

  /** Returns those paths that have no attributes. The parts that begin together share a call. Never rejects. */
  async selectPlain(paths: readonly string[]): Promise<string[]> {
    const arePlain = await Promise.all(paths.map((path) => this.#guesses.get(path) ?? this.#checkPlain(path)));
    return paths.filter((_, at) => arePlain[at]);
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#helper.close();
  }

  #checkPlain(path: string): Promise<boolean> {
    const reading = this.read({ path }).finally(() => this.#guesses.delete(path));
    const isPlain = reading.then(({ attributes }) => attributes.length === 0).catch(() => false);
    this.#guesses.set(path, isPlain);
    return isPlain;
  }
}
