import { type Failure, type Variables, surroundingVariables } from '@das/contracts';
import { listSecretSpellings, maskedNamesVariable, secretPieceChars, unmaskedNamesVariable } from '@das/kernel';

/** Returns the variables to mask, among those that a job names. An inherited list of exceptions belongs to another job, so it does not count. */
export function listMaskedNames(variables: Variables, names: readonly string[] = Object.keys(variables)): string[] {
  const listed = names.includes(unmaskedNamesVariable) ? variables[unmaskedNamesVariable] : undefined;
  const unmasked = new Set([...surroundingVariables, unmaskedNamesVariable, ...(listed?.split(' ') ?? [])]);
  return names.filter((name) => !unmasked.has(name));
}

/** Returns the variable that lets the script of a pool mask the same values in the errors that it returns as results (ADR 29). */
export const nameMaskedVariables = (names: readonly string[]): Variables =>
  names.length === 0 ? {} : { [maskedNamesVariable]: names.join(' ') };

const replacement = '***';

type Span = readonly [from: number, to: number];

/** Replaces secrets in a text that arrives in chunks. */
export interface MaskedStream {
  /** Returns the text that can be shown now. The end of an incomplete line is held back, because a secret may begin in it. */
  add(chunk: string): string;
  /** Returns the text that was held back. */
  end(): string;
}

/** Hides the values of variables in what a script prints or raises by accident. It cannot stop a script that encodes them. */
export class SecretMask {
  readonly #secrets: readonly string[];
  #pieces: ReadonlySet<string> | undefined;

  constructor(values: readonly string[]) {
    this.#secrets = [...new Set(values.flatMap(listSecretSpellings))];
  }

  /** With `latin1`, each character of a chunk stands for one byte. */
  createStream(encoding: 'utf8' | 'latin1' = 'utf8'): MaskedStream {
    const secrets = this.#secrets.map((secret) => Buffer.from(secret).toString(encoding));
    if (secrets.length === 0) return { add: (chunk) => chunk, end: () => '' };
    const heldMax = Math.max(...secrets.map(({ length }) => length)) - 1;
    let held = '';
    const release = (text: string, cut: number): string => {
      const spans = findSpans(text, secrets).filter(([from]) => from < cut);
      const end = spans.reduce((last, [, to]) => Math.max(last, to), cut);
      held = text.slice(end);
      return replaceSpans(text.slice(0, end), spans);
    };
    return {
      add(chunk) {
        const text = held + chunk;
        return release(text, Math.max(text.lastIndexOf('\n') + 1, text.lastIndexOf('\r') + 1, text.length - heldMax));
      },
      end: () => release(held, held.length),
    };
  }

  hideInFailure<F extends Pick<Failure, 'message' | 'traceback' | 'hint' | 'itemText' | 'thrown'>>(failure: F): F {
    if (this.#secrets.length === 0) return failure;
    const texts = (['message', 'traceback', 'hint', 'itemText'] as const).flatMap((key) => {
      const text = failure[key];
      return text === undefined ? [] : [[key, this.hideInText(text)] as const];
    });
    const thrown = failure.thrown?.map(({ message, code }) => ({
      message: this.hideInText(message),
      code: code && this.hideInText(code),
    }));
    return { ...failure, ...Object.fromEntries(texts), ...(thrown && { thrown }) };
  }

  /** Hides the secrets in a complete text, also where the text was cut in the middle of a secret. */
  hideInText(text: string): string {
    if (this.#secrets.length === 0) return text;
    const pieces = (this.#pieces ??= new Set(this.#secrets.flatMap(listPieces)));
    const spans = listPieces(text).flatMap((piece, at): Span[] =>
      pieces.has(piece) ? [[at, at + secretPieceChars]] : [],
    );
    return replaceSpans(text, [...spans, ...findSpans(text, this.#secrets)]);
  }
}

const listPieces = (text: string): string[] =>
  Array.from({ length: text.length - secretPieceChars + 1 }, (_, at) => text.slice(at, at + secretPieceChars));

function findSpans(text: string, secrets: readonly string[]): Span[] {
  const spans: Span[] = [];
  for (const secret of secrets)
    for (let at = text.indexOf(secret); at >= 0; at = text.indexOf(secret, at + secret.length))
      spans.push([at, at + secret.length]);
  return spans;
}

/** Spans that overlap get one replacement together. */
function replaceSpans(text: string, spans: Span[]): string {
  let shown = '';
  let end = 0;
  for (const [from, to] of spans.sort(([a], [b]) => a - b)) {
    if (from >= end) shown += text.slice(end, from) + replacement;
    end = Math.max(end, to);
  }
  return shown + text.slice(end);
}

/** The mask of a job without variables. */
export const noMask = new SecretMask([]);
