import { z } from 'zod';

/** A setting with a text that can be omitted. */
export const textSetting = (meaning: string) => z.string().optional().describe(meaning);

interface Range {
  readonly min: number;
  readonly max?: number;
}
function createInteger({ min, max }: Range) {
  const integer = z.coerce.number().int().min(min);
  return max === undefined ? integer : integer.max(max);
}

export const integerSetting = (range: Range & { readonly default: number }, meaning: string) =>
  createInteger(range).default(range.default).describe(meaning);

/** A setting with an integer that can be omitted. */
export const optionalIntegerSetting = (range: Range, meaning: string) =>
  createInteger(range).optional().describe(meaning);
