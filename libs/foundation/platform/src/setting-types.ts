import { z } from 'zod';

declare module 'zod' {
  /** The marks that a setting can have in `.meta()`. `tools/reference/settings.mjs` reads them. */
  interface GlobalMeta {
    /** Section of the reference. A setting without one is hidden: only `das`, its deployments and tests set it. */
    topic?: 'client' | 'machine' | 'sandbox' | 'storage' | 'network' | 'broker' | 'watch';
    /** The home saves the absolute path, because the next start can be in another folder. */
    isPath?: true;
    /** The setting describes one call of `das`, so the home does not save it. */
    isSaved?: false;
  }
}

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
