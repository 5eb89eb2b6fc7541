import { z } from 'zod';
import { type OptionField, type OptionMeta, type OptionUnit, optionUnits } from './option-text.js';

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

/** Declares an option. Its flag, its field in the form of the page and its row in the reference are derived from the result. */
export function defineOption<Value extends z.ZodType>(value: Value, meta: OptionMeta): z.ZodOptional<Value> {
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

/** Returns the options that {@link defineOption} has declared in a schema and in its nested objects. */
export function listOptionFields({ shape }: z.ZodObject, prefix = ''): OptionField[] {
  return Object.entries<z.ZodType>(shape).flatMap(([key, schema]) => {
    const field = declared.get(schema);
    if (field !== undefined) return [{ path: prefix + key, ...field }];
    const inner = schema instanceof z.ZodOptional ? schema.unwrap() : undefined;
    return inner instanceof z.ZodObject ? listOptionFields(inner, `${prefix}${key}.`) : [];
  });
}
