/* Functions on the results of commands. They need no schema, so the web page can use them. */
import type { ItemOutput, OutcomeLine, OutputBytes, OutputObject } from './item-output.js';

/** An item of a command that has ended. `error` is set if it failed. */
export interface CommandOutcome {
  readonly item: number;
  readonly output: ItemOutput;
  readonly error?: { readonly code: string; readonly message: string };
}

/** Returns the same form for items that have succeeded and failed. */
export function toCommandOutcome({ item, value = '', error }: OutcomeLine): CommandOutcome {
  if (error === undefined) return { item, output: toItemOutput(value) };
  const { output = { stdout: '', stderr: '' }, ...reason } = error;
  return { item, output, error: reason };
}

/** A command that reads many items as lines has one line of its output as the result of each item. */
function toItemOutput(value: ItemOutput | OutputBytes): ItemOutput {
  if (typeof value === 'string') return { stdout: `${value}\n`, stderr: '', exitCode: 0 };
  if ('stdout' in value) return value;
  const stdout = 'base64' in value ? { $bytes: value.$bytes + 1, base64: btoa(`${atob(value.base64)}\n`) } : value;
  return { stdout, stderr: '', exitCode: 0 };
}

export const countOutputBytes = (bytes: OutputBytes): number =>
  typeof bytes === 'string' ? new TextEncoder().encode(bytes).length : bytes.$bytes;

/** Returns the objects to which a result refers. */
export const listOutputObjects = ({ stdout, stderr }: ItemOutput): string[] =>
  [stdout, stderr].flatMap((bytes) => (typeof bytes !== 'string' && 'sha256' in bytes ? [bytes.sha256] : []));

/** Returns the bytes of a stream in pieces. `readObject` is called only for bytes that are not a part of the result. */
export function readOutputBytes(
  bytes: OutputBytes,
  readObject: (object: OutputObject) => AsyncIterable<Uint8Array>,
): AsyncIterable<Uint8Array> | Uint8Array[] {
  if (typeof bytes === 'string') return bytes === '' ? [] : [new TextEncoder().encode(bytes)];
  return 'sha256' in bytes ? readObject(bytes) : [decodeBase64(bytes.base64)];
}

function decodeBase64(text: string): Uint8Array {
  const chars = atob(text);
  const bytes = new Uint8Array(chars.length);
  for (let at = 0; at < chars.length; at++) bytes[at] = chars.charCodeAt(at);
  return bytes;
}

/** Returns the fields of an outcome in a row or a table. Like `$(…)` in a shell, a cell has no final line end. */
export function toOutcomeRow({ output: { stdout, stderr, exitCode, signal }, error }: CommandOutcome): object {
  const toCell = (bytes: OutputBytes) => (typeof bytes === 'string' ? bytes.replace(/\n$/, '') : bytes);
  return {
    result: toCell(stdout),
    exitCode,
    signal,
    stderr: stderr === '' ? undefined : toCell(stderr),
    $error: error,
  };
}
