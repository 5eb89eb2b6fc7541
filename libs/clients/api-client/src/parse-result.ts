const longInteger = /^-?\d{16,}$/;
const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?/g;

/** Like `JSON.parse`, but an integer whose digits a number would change becomes a `bigint`. @throws SyntaxError. */
export function parseResult(json: string): unknown {
  const value: unknown = JSON.parse(json);
  if (!/[^"\d.]\d{16}|^\d{16}/.test(json)) return value;
  const quoted = json.replace(stringOrNumber, (token) =>
    longInteger.test(token) && String(Number(token)) !== token ? `"${token}"` : token,
  );
  return quoted === json ? value : restoreIntegers(value, JSON.parse(quoted));
}

/** Both values have the same shape, but `quoted` has a string in place of each long integer. */
function restoreIntegers(value: unknown, quoted: unknown): unknown {
  if (typeof value === 'number' && typeof quoted === 'string') return BigInt(quoted);
  if (typeof value !== 'object' || value === null) return value;
  for (const [key, member] of Object.entries(value))
    Reflect.set(value, key, restoreIntegers(member, Reflect.get(quoted as object, key)));
  return value;
}
