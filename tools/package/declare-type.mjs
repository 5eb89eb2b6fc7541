// Writes the TypeScript type of a zod schema, with the descriptions of its fields. Users of the type then need neither zod nor the schema.
import { z } from 'zod';

function formatObject({ properties, required = [], additionalProperties }) {
  if (properties === undefined) return `Record<string, ${format(additionalProperties ?? {})}>`;
  const fields = Object.entries(properties).map(([name, field]) => {
    const comment = field.description === undefined ? '' : `/** ${field.description.replaceAll('*/', '*\\/')} */\n`;
    return `${comment}${JSON.stringify(name)}${required.includes(name) ? '' : '?'}: ${format(field)};\n`;
  });
  return `{\n${fields.join('')}}`;
}

/** Converts a JSON Schema. Throws for a construct that it does not know, so that no type silently becomes `unknown`. */
function format(schema) {
  const { type, items, prefixItems } = schema;
  const values = 'const' in schema ? [schema.const] : schema.enum;
  const choices = schema.anyOf ?? schema.oneOf;
  if (values) return values.map((value) => JSON.stringify(value)).join(' | ');
  if (choices) return choices.map(format).join(' | ');
  if (Array.isArray(type)) return type.map((one) => format({ ...schema, type: one })).join(' | ');
  if (type === 'object') return formatObject(schema);
  if (type === 'array') return prefixItems ? `[${prefixItems.map(format).join(', ')}]` : `(${format(items)})[]`;
  if (type !== undefined) return type === 'integer' ? 'number' : type;
  if (Object.keys(schema).every((key) => key === 'description')) return 'unknown';
  throw new Error(`no TypeScript type for the schema ${JSON.stringify(schema)}`);
}

/** Returns the declaration of an interface for the values that an object schema accepts. */
export const declareType = (name, schema) =>
  `export interface ${name} ${format(z.toJSONSchema(schema, { io: 'input' }))}\n`;
