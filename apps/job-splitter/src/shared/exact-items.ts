/* An item of `split` that JSON would change is stored with an exact form, which only the workers of its script can read (ADR 32). */

const mark = ' {"$exact":"';
const exactLine = /(?<=^|\n) \{"\$exact":"[^"]*","value":([^\n]*)\}(?=\n|$)/g;

/** Returns lines of items without their exact forms. */
export function toPlainItems(raw: Uint8Array): Uint8Array {
  const lines = Buffer.from(raw.buffer, raw.byteOffset, raw.length);
  return lines.includes(mark) ? Buffer.from(lines.toString().replace(exactLine, '$1')) : raw;
}

/** Returns a line of a user's input that no worker takes for an exact form. Loading such a form can run code. */
export const keepPlain = (line: string): string => (line.startsWith(mark) ? line.trimStart() : line);
