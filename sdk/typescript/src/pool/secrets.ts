/*
 * The cluster stores the error of a call, and an error often quotes a setting, such as the URL of a database. So the worker masks the values
 * of the option `env`, and says where they were. The client has these values, and gives its caller the original error (ADR 29).
 */
import { listSecretSpellings, maskedNamesVariable, secretPieceChars } from '@das/kernel';
import { stringify } from 'devalue';
import type { EncodedValue } from './values.js';

/** A masked part of a text. Its characters begin at `from` in the spellings of the variable `name`. */
type Span = [at: number, length: number, name: string, from: number];

/** The masked parts of a value. They travel in a separate field, because a marker inside it could be forged by any input that an error quotes. */
export interface MaskedSpans {
  readonly text: readonly Span[];
  readonly bytes: readonly Span[];
}

/** The values of the variables that the option `env` names. */
export type Secrets = Readonly<Record<string, string | undefined>>;

/** Returns the secrets among the variables of a worker. Its node names them. */
export function selectSecrets(variables: Secrets): Secrets {
  const names = variables[maskedNamesVariable]?.split(' ') ?? [];
  return Object.fromEntries(names.map((name) => [name, variables[name]]));
}

/** Replaces the secrets in a value by asterisks. `spans` is omitted if it contains none. */
export function maskSecrets(value: EncodedValue, secrets: Secrets): { value: EncodedValue; spans?: MaskedSpans } {
  const binary = value.bytes.toString('latin1');
  const spans = { text: findSpans(value.text, secrets), bytes: findSpans(binary, secrets) };
  if (spans.text.length + spans.bytes.length === 0) return { value };
  return { value: fillValue(value, spans, () => undefined), spans };
}

/** Reverses {@link maskSecrets}. The variables that a node has added stay masked. @throws TypeError if the spans are invalid. */
export function restoreSecrets(value: EncodedValue, spans: MaskedSpans | undefined, secrets: Secrets): EncodedValue {
  if (spans === undefined) return value;
  const spellings = new Map(Object.entries(secrets).map(([name, text]) => [name, listSpellings(text).join('\n')]));
  return fillValue(value, spans, ([, length, name, from]) => spellings.get(name)?.slice(from, from + length));
}

/** Returns the forms of a value in the text of devalue, and in binary data that is read as Latin-1. */
function listSpellings(value = ''): string[] {
  const encoded = listSecretSpellings(value).flatMap((spelling) => [
    stringify(spelling).slice('["'.length, -'"]'.length),
    Buffer.from(spelling).toString('latin1'),
  ]);
  return [...new Set(encoded)];
}

/** Returns the spans in their order, without overlaps. */
function findSpans(text: string, secrets: Secrets): Span[] {
  const found = Object.entries(secrets).flatMap(([name, value]) => [...findPieces(text, name, listSpellings(value))]);
  const spans: Span[] = [];
  let end = 0;
  for (const [at, length, name, from] of found.sort(([a], [b]) => a - b)) {
    const covered = Math.max(0, end - at);
    if (covered >= length) continue;
    const last = spans.at(-1);
    if (last !== undefined && at <= end && last[2] === name && last[3] - last[0] === from - at)
      last[1] += length - covered;
    else spans.push([at + covered, length - covered, name, from + covered]);
    end = at + length;
  }
  return spans;
}

function* findPieces(text: string, name: string, spellings: readonly string[]): Generator<Span> {
  const seen = new Set<string>();
  let offset = 0;
  for (const spelling of spellings) {
    const length = Math.min(spelling.length, secretPieceChars);
    for (let from = 0; from + length <= spelling.length; from++) {
      const piece = spelling.slice(from, from + length);
      if (seen.has(piece)) continue;
      seen.add(piece);
      for (let at = text.indexOf(piece); at >= 0; at = text.indexOf(piece, at + 1))
        yield [at, length, name, offset + from];
    }
    offset += spelling.length + '\n'.length;
  }
}

/** Returns the content of a span, or undefined for asterisks. */
type Fill = (span: Span) => string | undefined;

const fillValue = ({ text, bytes }: EncodedValue, spans: MaskedSpans, fill: Fill): EncodedValue => ({
  text: fillSpans(text, spans.text, fill),
  bytes: Buffer.from(fillSpans(bytes.toString('latin1'), spans.bytes, fill), 'latin1'),
});

/** The spans can come from a node that is not trusted, so they must not make the text longer. */
function fillSpans(text: string, spans: readonly Span[], fill: Fill): string {
  let filled = '';
  for (const span of spans) {
    const [at, length] = span;
    const isValid =
      [at, length].every(Number.isInteger) && at >= filled.length && length > 0 && at + length <= text.length;
    if (!isValid) throw new TypeError('the error of a call has an invalid list of masked values');
    filled += text.slice(filled.length, at) + (fill(span) ?? '').slice(0, length).padEnd(length, '*');
  }
  return filled + text.slice(filled.length);
}
