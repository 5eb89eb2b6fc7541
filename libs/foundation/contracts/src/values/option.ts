import { z } from 'zod';
import { type OptionField, type OptionMeta, type OptionUnit, optionUnits } from './option-text.js';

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
