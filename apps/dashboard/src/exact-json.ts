/** Returns a value that `JSON.stringify` writes as the given text. Browsers from before 2025 may not have this function. */
const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };

function keepDigits(_: string, value: unknown, { source = '' }: { readonly source?: string } = {}): unknown {
  return rawJSON !== undefined && /^-?\d+$/.test(source) && !Number.isSafeInteger(value) ? rawJSON(source) : value;
}

/** Like `JSON.parse`, but an integer above 2^53 keeps its digits when `JSON.stringify` writes it again. @throws SyntaxError. */
export const parseExactJson = (text: string): unknown => JSON.parse(text, keepDigits);
