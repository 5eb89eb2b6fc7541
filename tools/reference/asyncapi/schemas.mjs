// Converts the schemas of the contracts to JSON Schema. A type that the contracts export appears once, under its name.
import { z } from 'zod';
import * as contracts from '../../../libs/foundation/contracts/dist/index.js';

const freeForm = 'any JSON value, which the user or the script chooses';

/** Describes what a receiver accepts, so a field with a default is optional. Throws if JSON Schema cannot express a type. */
function convert(schema) {
  const { $schema: _, ...json } = z.toJSONSchema(schema, { io: 'input', target: 'draft-7' });
  return json;
}

const toKey = (json) => JSON.stringify({ ...json, description: undefined, default: undefined });
const isComposite = (json) =>
  Object.keys(json.properties ?? {}).length > 1 || (json.oneOf ?? json.anyOf)?.some(isComposite);

function listNamedTypes() {
  const types = new Map();
  for (const [constant, value] of Object.entries(contracts)) {
    if (!constant.endsWith('Schema') || !(value instanceof z.ZodType)) continue;
    const { $schema: _, ...json } = z.toJSONSchema(value, { io: 'input', target: 'draft-7', unrepresentable: 'any' });
    const name = constant.replace(/^./, (letter) => letter.toUpperCase()).replace(/Schema$/, '');
    if (isComposite(json) && !types.has(toKey(json))) types.set(toKey(json), { name, json });
  }
  return types;
}

const mapValues = (object, change) =>
  Object.fromEntries(Object.entries(object).map(([key, one]) => [key, change(one)]));

/** Collects the named types that the converted schemas use. */
export class SchemaCollector {
  #named = listNamedTypes();
  #used = new Map();

  get types() {
    return Object.fromEntries([...this.#used.keys()].sort().map((name) => [name, this.#used.get(name)]));
  }

  add(schema) {
    return this.#refer(convert(schema));
  }

  #refer(json) {
    if (typeof json !== 'object') return json;
    if (toKey(json) === '{}') return { description: freeForm, ...json, 'x-das-free-form': true };
    const type = this.#named.get(toKey(json));
    if (type === undefined) return this.#referInside(json);
    if (!this.#used.has(type.name)) this.#used.set(type.name, this.#referInside(type.json));
    const reference = { $ref: `#/components/schemas/${type.name}` };
    const description = json.description === type.json.description ? undefined : json.description;
    // JSON Schema ignores the neighbours of a reference.
    if (description === undefined && json.default === undefined) return reference;
    return { description, default: json.default, allOf: [reference] };
  }

  #referInside(json) {
    const result = { ...json };
    const refer = (inner) => (Array.isArray(inner) ? inner.map(refer) : this.#refer(inner));
    for (const key of ['items', 'additionalProperties', 'anyOf', 'oneOf', 'allOf'])
      if (key in json) result[key] = refer(json[key]);
    if (json.properties) result.properties = mapValues(json.properties, refer);
    // zod gives these limits to every integer. The introduction states them once.
    if (json.maximum === Number.MAX_SAFE_INTEGER) delete result.maximum;
    if (json.minimum === Number.MIN_SAFE_INTEGER) delete result.minimum;
    // A generator of code would otherwise take the example of a request for a keyword.
    delete result.example;
    return result;
  }
}
