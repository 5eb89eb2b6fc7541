import type { OutputRow } from '@das/contracts';

/** Position within the output of `map`: the item of the next line, and whether the beginning of this line was already returned. */
export interface LinePosition {
  readonly item: number;
  readonly isOpen: boolean;
}

/**
 * Converts output rows of `map` to lines of the form `{"item":16,"value":…}`. The value is copied without changes. The value of one item
 * can be divided between several rows, also on different pages. The row of a failed item becomes `{"item":16,"error":{…}}`.
 */
export function labelLines(
  rows: readonly (OutputRow & { readonly failed?: boolean })[],
  raw: Uint8Array,
  before: LinePosition,
): { readonly bytes: Uint8Array; readonly position: LinePosition } {
  // In Latin-1, each byte is one character. Joining strings is much faster than joining three small buffers for each item.
  const bytes = Buffer.from(raw.buffer, raw.byteOffset, raw.length);
  let { item, isOpen } = before;
  let text = '';
  let at = 0;
  for (const row of rows) {
    if (row.seq === 0) {
      item = row.from;
      isOpen = false;
    }
    const content = bytes.subarray(at, (at += row.bytes));
    if (row.failed === true) {
      text += labelError(content).toString('latin1');
      continue;
    }
    const lines = content.toString('latin1').split('\n');
    const rest = lines.pop() ?? '';
    for (const line of lines) {
      text += isOpen ? `${line}}\n` : `{"item":${item},"value":${line}}\n`;
      item = item + 1;
      isOpen = false;
    }
    if (rest !== '') {
      text = isOpen ? text + rest : `${text}{"item":${item},"value":${rest}`;
      isOpen = true;
    }
  }
  return { bytes: Buffer.from(text, 'latin1'), position: { item, isOpen } };
}

/** Converts a stored line `{"$error":{…,"item":16}}`. */
function labelError(line: Buffer): Buffer {
  const { item, ...error } = (JSON.parse(line.toString()) as { $error: { item: number } }).$error;
  return Buffer.from(`${JSON.stringify({ item, error })}\n`);
}

export const formatLine = (value: object): Uint8Array => Buffer.from(`${JSON.stringify(value)}\n`);
