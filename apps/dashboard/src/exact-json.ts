/** Returns a value that `JSON.stringify` writes as the given text. Browsers from before 2025 may not have this function. */
const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };

function keepDigits(_: string, value: unknown, { source = '' }: { readonly source?: string } = {}): unknown {
  return rawJSON !== undefined && typeof value === 'number' && String(value) !== source ? rawJSON(source) : value;
}

/** Like `JSON.parse`, but a number such as 2.0 or 2^53 + 1 keeps its characters when `JSON.stringify` writes it again. @throws SyntaxError. */
export const parseExactJson = (text: string): unknown => JSON.parse(text, keepDigits);
