import { z } from 'zod';

const modifier = String.raw`\.|//|/\.|/|`;

/** Matches a text in braces. The groups are the name of a field and the modifier. Both can be empty: `{}`, `{/.}`, `{path}`, `{path/.}`. */
export const placeholderPattern = new RegExp(String.raw`\{([^{}\n]{0,1000}?)(${modifier})\}`, 'gu');

/** A name in braces in a command. */
export const fieldUseSchema = z.object({
  name: z.string(),
  modifier: z.string(),
  kind: z
    .enum(['required', 'possible', 'optional', 'quoted'])
    .describe(
      'required: it must be a field; possible: it is replaced if the input has such a column; optional: it is in code, and is replaced only if the input is read as fields for another reason; quoted: it is never replaced',
    ),
});
export type FieldUse = z.infer<typeof fieldUseSchema>;

/** Stands for the number of the item, from 1, as in GNU parallel. It never names a field. */
export const numberPlaceholder = '{#}';

/** Returns whether a text that matches {@link placeholderPattern} is replaced. */
export const isPlaceholder = (name: string, modifier: string, fields: readonly string[]): boolean =>
  name === '' || name + modifier === '#' || findField(name, modifier, fields) !== undefined;

/** Returns the field that a placeholder names. In `{No.}`, a field `No.` wins over the field `No` with a modifier. */
export const findField = (name: string, modifier: string, fields: readonly string[]): string | undefined =>
  name === '' || name + modifier === '#' ? undefined : [name + modifier, name].find((field) => fields.includes(field));

/** Returns whether a name in braces has a meaning even if it is no field: code such as `{print NR}`, `{a,b}` and `x{2}`. */
export const mayBeOther = (name: string): boolean => !/^[\p{L}_][\p{L}\p{N}_-]*(?:\.[\p{L}\p{N}_-]+)*$/u.test(name);

/**
 * Returns the names in braces in the arguments of a program. The user's shell has removed the quotes, so code is recognized by its position:
 * it is an argument of awk or jq, or it follows `-c` or `-e`.
 */
export function findWordFields(words: readonly string[]): FieldUse[] {
  const takesCode = /(^|\/)(.?awk|[jy]q)$/.test(words[0] ?? '');
  return words.flatMap((word, at) => {
    const isCode = (takesCode && !/^\w+=/.test(word)) || /^-[a-z]{0,2}[ce]$/.test(words[at - 1] ?? '');
    return [...word.matchAll(placeholderPattern)].flatMap(
      ({ 0: text, 1: name = '', 2: suffix = '', index }): FieldUse[] => {
        if (name === '' || text === numberPlaceholder) return [];
        if (word[index - 1] === '$') return [{ name, modifier: suffix, kind: 'quoted' }];
        return [{ name, modifier: suffix, kind: isCode ? 'optional' : mayBeOther(name) ? 'possible' : 'required' }];
      },
    );
  });
}
