import { ArraySplitter } from './core/array-splitter.js';
import { findValue } from './core/find-value.js';
import { parseTypedValue } from './exact-json.js';

/** The text of a JSON value. It is never parsed, so numbers keep all their digits. */
export class ExactText {
  constructor(readonly text: string) {}
}

/**
 * Replaces the parsed items of a submission with their original text, so that numbers keep all digits and strings keep their escapes.
 * `json` must be the valid JSON text of `value`.
 */
export function withExactItems(value: unknown, json: string): unknown {
  const items = findValue(json, ['input', 'items']);
  if (items === undefined || !items.startsWith('[')) return value;
  const lines = Buffer.from(new ArraySplitter().push(Buffer.from(items))).toString();
  const texts = lines.split('\n').slice(0, -1);
  const submission = value as { readonly input: object };
  return { ...submission, input: { ...submission.input, items: texts.map((text) => new ExactText(text)) } };
}

/** Parses the parameters of a submission again, so that their numbers keep the typed characters. `json` must be the valid JSON text of `value`. */
export function withTypedParams(value: unknown, json: string): unknown {
  const params = findValue(json, ['params']);
  return params?.startsWith('{') ? { ...(value as object), params: parseTypedValue(params) } : value;
}
