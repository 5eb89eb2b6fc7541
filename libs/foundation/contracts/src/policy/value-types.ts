import { z } from 'zod';
import { nodeIdSchema } from '../values/ids.js';
import { limits } from '../values/limits.js';
import { optionUnits } from '../values/option-units.js';

/** Converts the text of a policy to its value. */
export interface ValueType<Value> {
  /** Describes the valid texts. */
  readonly expected: string;
  readonly schema: z.ZodType<Value, string>;
}

/** The text of a policy without a value. */
export const none = 'none';

const list = z.string().transform((text) => (text === none ? [] : text.split(',').map((entry) => entry.trim())));
const areDistinct = (names: readonly string[]): boolean => new Set(names).size === names.length;

const suffixes = { duration: 'ms, s, m, h or d', size: 'K, M, G or T' } as const;

/** Returns the type of a duration (ms) or a size (bytes). It requires a unit, so that nobody takes `8760` seconds for hours. */
export function defineAmount(unit: 'duration' | 'size', min: string, max: string): ValueType<number> {
  const parse = (text: string): number => Number(optionUnits[unit].parse(text));
  return {
    expected: `${optionUnits[unit].noun} with its unit (${suffixes[unit]}), from ${min} to ${max}`,
    schema: z
      .string()
      .regex(/[a-z]$/i)
      .transform(parse)
      .pipe(z.number().min(parse(min)).max(parse(max))),
  };
}

/** Returns the type of a choice among names. */
export const defineChoice = <const Name extends string>(...names: Name[]): ValueType<Name> => ({
  expected: `one of ${names.join(', ')}`,
  schema: z.enum(names),
});

export const toggle: ValueType<boolean> = {
  expected: 'on or off',
  schema: z.enum(['on', 'off']).transform((text) => text === 'on'),
};

export const optionalUrl: ValueType<string | undefined> = {
  expected: `a URL with http:// or https://, or ${none}`,
  schema: z.union([z.literal(none).transform(() => undefined), z.url({ protocol: /^https?$/ })]),
};

export const voters = {
  expected: `at most ${limits.votersMax} different names of nodes, separated by commas, or ${none}`,
  schema: list
    .transform((names): unknown[] => names)
    .pipe(z.array(nodeIdSchema).max(limits.votersMax).refine(areDistinct)),
};

const priority = z
  .string()
  .regex(/^[\w-]{1,64}=-?\d{1,6}$/)
  .transform((text) => text.split('='))
  .transform(([node = '', rank]) => [node, Number(rank)] as const);

export const priorities: ValueType<Record<string, number>> = {
  expected: `NODE=NUMBER for different nodes, separated by commas, or ${none}`,
  schema: list
    .pipe(z.array(priority))
    .refine((pairs) => areDistinct(pairs.map(([node]) => node)))
    // A node can have the name of a property of all objects, such as `constructor`.
    .transform((pairs) => Object.assign(Object.create(null) as object, Object.fromEntries(pairs))),
};
