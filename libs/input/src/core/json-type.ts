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
