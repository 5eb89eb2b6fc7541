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

/**
 * The placeholders that describe the run of an item instead of its value. They never name a field. `#` is the number of the item, from 1.
 * `%` is its job slot: a number from 1 that no other running item of the job has.
 */
export const runPlaceholders: readonly string[] = ['#', '%'];

const wordSchema = z.string().max(1_000);

/** Says that a command gets its items by the rules of GNU parallel (ADR 24). */
export const valueRulesSchema = z
  .strictObject({
    count: z
      .int()
      .min(0)
      .optional()
      .describe('number of values of each item (default: varies); unless it is 1, an item is an array of texts'),
    perLine: z
      .union([z.int().min(1), z.literal('varies')])
      .optional()
      .describe('for items that are groups of lines: number of values of each line'),
    names: z.array(wordSchema).max(10_000).readonly().optional().describe('names for {1}, {2} and so on'),
    spellings: z
      .array(z.strictObject({ name: wordSchema, text: wordSchema.min(1) }).readonly())
      .max(10)
      .readonly()
      .optional()
      .describe('texts that take the place of placeholders; `name` is the text between the braces'),
    repeats: z.boolean().optional().describe('repeat the word around a placeholder for each value'),
    fields: z
      .enum(['possible', 'required'])
      .optional()
      .describe(
        'the items can be rows, whose fields are placeholders too; with `required`, an unknown name is refused',
      ),
    blocks: z
      .enum(['input', 'file'])
      .optional()
      .describe(
        'the items are files with content, also outside a sandbox; the command gets each as standard input, or as {}',
      ),
  })
  .describe(
    'the rules of GNU parallel: an item has values, {1} is the first one, single quotes do not protect a placeholder, and the shell text {} runs each item',
  );
export type ValueRules = z.infer<typeof valueRulesSchema>;

/** Returns whether the items are the commands. Only then does an item become shell text. */
export const runsItems = (text: string, values: ValueRules | undefined): boolean =>
  text === '{}' && values !== undefined;

/** The facts that determine which texts in a command are placeholders. */
export interface PlaceholderRules {
  /** The fields of the items that the command uses. */
  readonly fields?: readonly string[] | undefined;
  readonly values?: ValueRules | undefined;
}

/** The value that a placeholder stands for. */
export interface PlaceholderMeaning {
  /** The field and its modifier, only a modifier, or one of {@link runPlaceholders}. */
  readonly name: string;
  /** The field of the item, with which `name` begins. */
  readonly field?: string | undefined;
  /** The position of the value in the item, from 1. A negative one counts from the end. */
  readonly position?: number | undefined;
}

/** One occurrence of a placeholder in a text. */
export interface FoundPlaceholder extends PlaceholderMeaning {
  readonly text: string;
  readonly index: number;
}

/** Also matches `\{`, `${` and the pairs that cancel them (`\\`, `\$`, `$$`), because such a brace does not begin a placeholder. */
export const shellBracePattern = new RegExp(String.raw`\\.|\$\$|\$\{(?!\})|${placeholderPattern.source}`, 'gu');
/** Outside of shell text, a backslash has no meaning. */
const wordBracePattern = new RegExp(String.raw`\$\{(?![./]*\})|${placeholderPattern.source}`, 'gu');

/** Returns the placeholders of a text, in their order. Other texts in braces are omitted. */
export function findPlaceholders(source: string, rules: PlaceholderRules, kind: 'shell' | 'word'): FoundPlaceholder[] {
  const spellings = (rules.values?.spellings ?? []).toSorted((one, other) => other.text.length - one.text.length);
  const spelled = spellings.map(({ text }) => RegExp.escape(text));
  const braces = kind === 'shell' ? shellBracePattern : wordBracePattern;
  const pattern = new RegExp([...spelled, braces.source].join('|'), 'gu');
  const found: FoundPlaceholder[] = [];
  for (let match; (match = pattern.exec(source)) !== null;) {
    const { 0: text, 1: name, 2: modifier = '', index } = match;
    const spelling = spellings.find((one) => one.text === text);
    const meaning = spelling
      ? { name: spelling.name }
      : name === undefined
        ? undefined
        : explain(name, modifier, rules);
    if (meaning !== undefined) found.push({ ...meaning, text, index });
    // A spelling can stand between two other braces.
    else if (name !== undefined) pattern.lastIndex = index + 1;
  }
  return found;
}

function explain(
  name: string,
  modifier: string,
  { fields = [], values }: PlaceholderRules,
): PlaceholderMeaning | undefined {
  const whole = name + modifier;
  const isRespelled = (own: string): boolean => values?.spellings?.some((one) => one.name === own) === true;
  if (name === '' || runPlaceholders.includes(whole)) return isRespelled(whole) ? undefined : { name: whole };
  const field = findField(name, modifier, fields);
  if (field !== undefined) return { name: whole, field };
  if (values === undefined) return undefined;
  const { names = [], count = Infinity } = values;
  const column = findField(name, modifier, names);
  if (column !== undefined) return { name: whole.slice(column.length), position: names.indexOf(column) + 1 };
  const isPosition = /^-?[1-9]\d{0,5}$/.test(name) && Math.abs(Number(name)) <= count && !isRespelled(modifier);
  return isPosition ? { name: modifier, position: Number(name) } : undefined;
}

/** Returns the field that a placeholder names. In `{No.}`, a field `No.` wins over the field `No` with a modifier. */
export const findField = (name: string, modifier: string, fields: readonly string[]): string | undefined =>
  name === '' || runPlaceholders.includes(name + modifier)
    ? undefined
    : [name + modifier, name].find((field) => fields.includes(field));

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
    return [...word.matchAll(placeholderPattern)].flatMap(({ 1: name = '', 2: suffix = '', index }): FieldUse[] => {
      if (name === '' || runPlaceholders.includes(name + suffix)) return [];
      if (word[index - 1] === '$') return [{ name, modifier: suffix, kind: 'quoted' }];
      return [{ name, modifier: suffix, kind: isCode ? 'optional' : mayBeOther(name) ? 'possible' : 'required' }];
    });
  });
}
