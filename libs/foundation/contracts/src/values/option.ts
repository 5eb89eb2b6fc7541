import { z } from 'zod';
import type { OptionField, OptionMeta } from './option-text.js';
import { type OptionUnit, optionUnits } from './option-units.js';

/** An {@link OptionField} in a reply. Units, groups and needs are any text, so that a client accepts the values of a newer cluster. */
export const optionFieldSchema = z.object({
  path: z.string(),
  flag: z.string(),
  unit: z.string(),
  group: z.string(),
  help: z.string(),
  fallback: z.string(),
  placeholder: z.string().optional(),
  needs: z.string().optional(),
  bounds: z.array(z.number().nullable()).length(2).optional(),
  range: z.string().optional(),
  choices: z.array(z.string()).optional(),
}) as z.ZodType as z.ZodType<OptionField>;

const declared = new WeakMap<z.ZodType, Omit<OptionField, 'path'>>();
const apiUnits: Partial<Record<OptionUnit, string>> = { duration: 'ms; ', size: 'bytes; ' };

/**
 * The effects of an option, and the places that accept it.
 * - `changesWorker`: a worker gets it at its start, so jobs with different values cannot share workers.
 * - `changesResult`: a job cannot keep the results of a job with another value.
 * - `needsLeader`: only the leader can start a job that has it.
 * - `ofPool`, `ofPoolJob`: the TypeScript client accepts it for a pool, or for one job of a pool.
 */
export const optionTraits = ['changesWorker', 'changesResult', 'needsLeader', 'ofPool', 'ofPoolJob'] as const;
interface Traits {
  readonly traits: readonly (typeof optionTraits)[number][];
}

/** The declaration of an option of a job. */
export type JobOption<Value extends z.ZodType = z.ZodType> = z.ZodOptional<Value> & Traits;

/**
 * Declares an option of a job. An option with only its traits has no flag, and `value` has its description.
 * `node tools/generate-docs.mjs` derives option-names.ts from the traits.
 */
export function defineOption<Value extends z.ZodType>(
  value: Value,
  { traits, ...meta }: Traits | (Traits & OptionMeta),
): JobOption<Value> {
  return Object.assign('flag' in meta ? defineField(value, meta as OptionMeta) : value.optional(), { traits });
}

/** Declares a value with a flag. Its flag, its field in the form of the page and its row in the reference are derived from the result. */
export function defineField<Value extends z.ZodType>(value: Value, meta: OptionMeta): z.ZodOptional<Value> {
  const { help, unit, fallback } = meta;
  const schema = value.optional().describe(`${help} (${apiUnits[unit] ?? ''}default: ${fallback})`);
  const bounds = value instanceof z.ZodNumber ? ([value.minValue, value.maxValue] as const) : undefined;
  const range = bounds?.map((bound) => optionUnits[unit].format(bound)).join(' to ');
  declared.set(schema, {
    ...meta,
    bounds,
    range,
    choices: value instanceof z.ZodEnum ? value.options.map(String) : undefined,
  });
  return schema;
}

/** Returns the options that {@link defineField} has declared in a schema and in its nested objects. */
export function listOptionFields({ shape }: z.ZodObject, prefix = ''): OptionField[] {
  return Object.entries<z.ZodType>(shape).flatMap(([key, schema]) => {
    const field = declared.get(schema);
    if (field !== undefined) return [{ path: prefix + key, ...field }];
    const inner = schema instanceof z.ZodOptional ? schema.unwrap() : undefined;
    return inner instanceof z.ZodObject ? listOptionFields(inner, `${prefix}${key}.`) : [];
  });
}
