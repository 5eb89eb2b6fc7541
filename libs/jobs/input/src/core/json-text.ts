/** Returns the text of the value at a path of keys, or undefined if there is none. `json` must be valid JSON. */
export function findValue(json: string, path: readonly string[]): string | undefined {
  let text: string | undefined = json;
  for (const key of path) text = text && listMembers(text)?.get(key);
  return text;
}

/**
 * Returns the JSON text of each member of an object, in order, or undefined for another value. If a key occurs several times, the last
 * member counts, as for `JSON.parse`. `json` must be valid JSON.
 */
export function listMembers(json: string): Map<string, string> | undefined {
  const found = new Map<string, string>();
  let at = skipSpace(json, 0);
  if (json[at] !== '{') return undefined;
  for (at = skipSpace(json, at + 1); json[at] !== '}'; at = skipSpace(json, at)) {
    const keyEnd = findStringEnd(json, at);
    const from = skipSpace(json, skipSpace(json, keyEnd) + 1);
    const to = findValueEnd(json, from);
    found.set(JSON.parse(json.slice(at, keyEnd)) as string, json.slice(from, to));
    at = skipSpace(json, to);
    if (json[at] === ',') at += 1;
  }
  return found;
}

/** Returns the JSON text of each element of an array, or undefined for another value. `json` must be valid JSON. */
export function listElements(json: string): string[] | undefined {
  const found: string[] = [];
  let at = skipSpace(json, 0);
  if (json[at] !== '[') return undefined;
  for (at = skipSpace(json, at + 1); json[at] !== ']'; at = skipSpace(json, at)) {
    const to = findValueEnd(json, at);
    found.push(json.slice(at, to));
    at = skipSpace(json, to);
    if (json[at] === ',') at += 1;
  }
  return found;
}

/** Returns the JSON text of an object from the texts of its members. */
export const formatMembers = (members: Iterable<readonly [string, string]>): string =>
  `{${Array.from(members, ([key, text]) => `${JSON.stringify(key)}:${text}`).join(',')}}`;

function skipSpace(json: string, at: number): number {
  while (/\s/.test(json.charAt(at))) at += 1;
  return at;
}

function findValueEnd(json: string, at: number): number {
  let depth = 0;
  do {
    const char = json.charAt(at);
    if (char === '"') at = findStringEnd(json, at);
    else if (depth === 0 && !/[[{]/.test(char)) return findScalarEnd(json, at);
    else {
      if (char === '[' || char === '{') depth += 1;
      if (char === ']' || char === '}') depth -= 1;
      at += 1;
    }
  } while (depth > 0);
  return at;
}

function findScalarEnd(json: string, at: number): number {
  while (/[\w+.-]/.test(json.charAt(at))) at += 1;
  return at;
}

/** Returns the position after a string that begins at `at`. */
function findStringEnd(json: string, at: number): number {
  for (let end = json.indexOf('"', at + 1); ; end = json.indexOf('"', end + 1)) {
    let first = end;
    while (json[first - 1] === '\\') first -= 1;
    if ((end - first) % 2 === 0) return end + 1;
  }
}

export type JsonType = 'string' | 'number' | 'boolean' | 'array' | 'object' | 'null';

const byFirstChar: Readonly<Record<string, JsonType>> = {
  '"': 'string',
  '[': 'array',
  '{': 'object',
  t: 'boolean',
  f: 'boolean',
  n: 'null',
};

/** Returns the type of a value without parsing it. `json` must be valid JSON without leading space. */
export const getJsonType = (json: string): JsonType => byFirstChar[json.charAt(0)] ?? 'number';

/** Returns the exact text of `scaled` / 10^`decimals`, with this number of decimal places. */
export function formatDecimal(scaled: bigint, decimals: number): string {
  if (decimals === 0) return String(scaled);
  if (scaled < 0n) return `-${formatDecimal(-scaled, decimals)}`;
  const digits = String(scaled).padStart(decimals + 1, '0');
  return `${digits.slice(0, -decimals)}.${digits.slice(-decimals)}`;
}
