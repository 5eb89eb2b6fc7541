import { z } from 'zod';

const modifier = String.raw`\.|//|/\.|/|`;
const field = String.raw`[\p{L}_][\p{L}\p{N}_-]{0,99}(?:[. ][\p{L}\p{N}_-]{1,99}){0,9}`;

/** Matches a placeholder. The groups are the name of a field and the modifier. Both can be empty: `{}`, `{/.}`, `{path}`, `{path/.}`. */
export const placeholderPattern = new RegExp(String.raw`\{(${field}|)(${modifier})\}`, 'gu');

/** A name in braces in a command. */
export const fieldUseSchema = z.object({
  name: z.string(),
  kind: z
    .enum(['required', 'optional', 'quoted'])
    .describe('required: it must be a field; optional: it is replaced if it is a field; quoted: it is never replaced'),
});
export type FieldUse = z.infer<typeof fieldUseSchema>;

/** Returns whether a text that matches {@link placeholderPattern} is replaced. Without a field `n`, `{n}` is the number of the item. */
export const isPlaceholder = (name: string, modifier: string, fields: readonly string[]): boolean =>
  name === '' || name + modifier === 'n' || fields.includes(name);

/** Returns whether a name in braces has a meaning even if it is no field: `{n}`, or code such as `{print NR}`. */
export const mayBeOther = (name: string, modifier: string): boolean => name + modifier === 'n' || name.includes(' ');

/**
 * Returns the names in braces in the arguments of a program. The user's shell has removed the quotes, so code is recognized by its position:
 * it is an argument of awk or jq, or it follows `-c` or `-e`.
 */
export function findWordFields(words: readonly string[]): FieldUse[] {
  const takesCode = /(^|\/)(.?awk|[jy]q)$/.test(words[0] ?? '');
  return words.flatMap((word, at) => {
    const isCode = (takesCode && !/^\w+=/.test(word)) || /^-[a-z]{0,2}[ce]$/.test(words[at - 1] ?? '');
    return [...word.matchAll(placeholderPattern)].flatMap(({ 1: name = '', 2: suffix = '', index }): FieldUse[] => {
      if (name === '') return [];
      if (word[index - 1] === '$') return [{ name, kind: 'quoted' }];
      return [{ name, kind: isCode || mayBeOther(name, suffix) ? 'optional' : 'required' }];
    });
  });
}
