import type { CapturedContext } from './contexts.js';
import { type TraceHeaders, readTraceHeaders } from './tracing.js';
import { type EncodedValue, countBytes, encodeValue } from './values.js';

/** Longer strings are no paths. */
const pathCharsMax = 4_096;
/** A larger collection is data, and searching it for paths would slow down each call. */
const elementsMax = 1_000;

/** One call of a pool, from its submission until it is settled. Only the first outcome counts. */
export class Call {
  readonly result: Promise<unknown>;
  readonly args: EncodedValue;
  /** The memory that the arguments take. */
  readonly bytes: number;
  /** The arguments that can name a path. Another machine may use these paths, as with the items of `das run`. */
  readonly texts: readonly string[];
  readonly trace: TraceHeaders | undefined = readTraceHeaders();
  /** Number of sessions that have taken the call. */
  sends = 0;
  /** Set if a session was lost while it had the call as an item. */
  isRepeat: true | undefined;
  isSettled = false;
  readonly #outcome = Promise.withResolvers<unknown>();

  /** @throws TypeError if an argument cannot be sent. */
  constructor(
    readonly name: string,
    args: readonly unknown[],
    private readonly onSettled: (call: Call) => void,
    readonly context?: CapturedContext | undefined,
  ) {
    this.args = encodeValue(args, 'arguments');
    this.bytes = countBytes(this.args);
    this.texts = listTexts(args, 3);
    this.result = this.#outcome.promise;
  }

  resolve(value: unknown): void {
    this.#outcome.resolve(value);
    this.#settle();
  }

  reject(reason: unknown): void {
    this.#outcome.reject(reason);
    this.#settle();
  }

  #settle(): void {
    if (this.isSettled) return;
    this.isSettled = true;
    this.onSettled(this);
  }
}

function listTexts(value: unknown, depth: number): string[] {
  if (typeof value === 'string') return value.length <= pathCharsMax ? [value] : [];
  if (typeof value !== 'object' || value === null || depth === 0 || ArrayBuffer.isView(value)) return [];
  const elements: unknown[] = Array.isArray(value) ? value : Object.values(value);
  return elements.length > elementsMax ? [] : elements.flatMap((element) => listTexts(element, depth - 1));
}
