// Describes JSON schemas as nested lists.
import { toAnchor } from '../../docs/.vitepress/anchor.mjs';
import { formatSentence } from './markdown.mjs';

/** Deeper fields are only in the OpenAPI document, because deeper lists are hard to read. */
const depthMax = 3;

const listVariants = (schema) => (schema.anyOf ?? schema.oneOf ?? schema.allOf)?.flatMap(listVariants) ?? [schema];
const joinDistinct = (texts) => [...new Set(texts)].join(' or ');

/** Describes the permitted values of a schema. Returns '' if it permits all values of its type. */
export function formatValues({ enum: choices, minimum, maximum }) {
  if (choices) return choices.map((choice) => `\`${choice}\``).join(', ');
  // zod gives these limits to every integer.
  const [from, to] = [minimum, maximum].map((limit) => (Math.abs(limit) < Number.MAX_SAFE_INTEGER ? limit : undefined));
  if (from === undefined) return to === undefined ? '' : `at most ${to}`;
  return to === undefined ? `at least ${from}` : `${from} to ${to}`;
}

/** Names the type of a schema. A reference becomes a link to the heading of its type on the same page. */
export const formatType = (schema) => joinDistinct(listVariants(schema).map(formatVariant));

const isMap = ({ properties, additionalProperties }) => !properties && typeof additionalProperties === 'object';

function formatVariant(schema) {
  const name = schema.$ref?.split('/').at(-1);
  if (name) return `[${name}](#${toAnchor(name)})`;
  if (schema.enum) return formatValues(schema);
  if ('const' in schema) return `\`${schema.const}\``;
  if (Array.isArray(schema.items)) return `array of ${schema.items.map(formatType).join(', then ')}`;
  if (isMap(schema)) return `map to ${formatType(schema.additionalProperties)}`;
  if (schema.format === 'binary') return 'bytes';
  if (schema.type === 'array') return schema.items ? `array of ${formatType(schema.items)}` : 'array';
  return [schema.type ?? 'any JSON', formatValues(schema), schema.nullable && 'or null'].filter(Boolean).join(', ');
}

/** Formats one field and its own fields as an item of a list. `place` is its place in an HTTP request. */
export function formatField({ name, schema, required, in: place }, depth = 1) {
  const hasDefault = schema.default !== undefined && !/default:/.test(schema.description ?? '');
  const facts = [place, formatType(schema), hasDefault && `default \`${JSON.stringify(schema.default)}\``];
  const label = required ? `**\`${name}\`**` : `\`${name}\``;
  const meaning = formatSentence(schema.description);
  const line = `- ${label} (${facts.filter(Boolean).join('; ')})${meaning && `: ${meaning}`}`;
  const inner = depth < depthMax ? formatFields(schema, depth + 1) : '';
  return inner === '' ? line : `${line}\n${indent(inner)}`;
}

const indent = (text) => text.replace(/^/gm, '  ');

function formatVariantFields(variant, depth) {
  const { items, additionalProperties, properties = {}, required = [] } = variant;
  if (items || isMap(variant)) return formatFields(items ?? additionalProperties, depth);
  return Object.entries(properties)
    .map(([name, field]) => formatField({ name, schema: field, required: required.includes(name) }, depth))
    .join('\n');
}

/** Lists the fields of an object, of the items of an array, or of each variant of a union. Returns '' if there are none. */
export function formatFields(schema, depth = 1) {
  const lists = listVariants(schema)
    .map((variant) => formatVariantFields(variant, depth))
    .filter(Boolean);
  if (lists.length <= 1) return lists[0] ?? '';
  return lists.map((list, index) => `- ${index === 0 ? 'Either' : 'Or'}:\n${indent(list)}`).join('\n');
}
