import { Readable } from 'node:stream';
import type { InputPart, SubmissionParts } from './multipart.js';

/** Maximum size of piped input that stays in memory, so that the submission can be sent again (bytes). */
export const keptBytesMax = 16 * 1024 * 1024;

/** The parts of a submission that may be sent several times. Keeps a copy of input that can be read only once, unless it is too large. */
export class RepeatableParts {
  readonly parts: SubmissionParts;
  /** Number of input parts that cannot be read again. */
  #missing = 0;
  #bytes = 0;
  #isClosed = false;

  constructor(given: SubmissionParts) {
    const close = (): void => {
      this.#isClosed = true;
      given.close?.();
    };
    this.parts = given.close ? { ...given, close, input: given.input?.map((part) => this.#keep(part)) } : given;
  }

  get canRepeat(): boolean {
    return this.#missing === 0;
  }

  #keep(part: InputPart): InputPart {
    let copy: Uint8Array[] | undefined;
    this.#missing += 1;
    const onCopied = (chunks: Uint8Array[]): void => {
      copy = chunks;
      this.#missing -= 1;
    };
    return { ...part, open: () => (copy ? Readable.from(copy) : this.#read(part, onCopied)) };
  }

  async *#read(part: InputPart, onCopied: (chunks: Uint8Array[]) => void): AsyncGenerator<Uint8Array, void> {
    const chunks: Uint8Array[] = [];
    for await (const chunk of part.open()) {
      this.#bytes += chunk.length;
      if (this.#bytes <= keptBytesMax) chunks.push(chunk);
      yield chunk;
    }
    // An input that was closed may have ended early.
    if (this.#bytes <= keptBytesMax && !this.#isClosed) onCopied(chunks);
  }
}
