import { Fault, type InspectedParams } from '@das/contracts';
import { formatExactJson, getJsonType, toPlainJson } from '@das/input';
import { isSimilar } from '@das/kernel';
import { z } from 'zod';

const scalar = z.union([z.string(), z.number(), z.boolean()]);

/**
 * The keywords of JSON Schema that a script may use to describe a parameter. `pattern` is not allowed, because some regular expressions
 * take extremely long to match.
 */
const describedSchema = z.strictObject({
  type: z.enum(['string', 'number', 'integer', 'boolean', 'array', 'object']).optional(),
  enum: z.array(scalar).min(1).max(1_000).optional(),
  default: z.unknown().optional(),
  title: z.string().max(200).optional(),
  description: z.string().max(2_000).optional(),
  minimum: z.number().optional(),
  maximum: z.number().optional(),
  minLength: z.int().min(0).optional(),
  maxLength: z.int().min(0).optional(),
  items: z.strictObject({ type: z.enum(['string', 'number', 'integer', 'boolean']) }).optional(),
});
/** A parameter is described by keywords, or only by its default value. */
const declaredSchema = z.record(z.string().min(1).max(200), z.union([scalar, z.array(scalar), describedSchema]));

type Property = z.infer<typeof describedSchema>;
/** The JSON Schema of the parameters of a script. */
export interface ParamsSchema {
  readonly type: 'object';
  readonly properties: Readonly<Record<string, Property>>;
  readonly required: readonly string[];
  readonly additionalProperties: false;
}

/** Converts the constant PARAMS of a script to JSON Schema. @throws Fault PARAMS_INVALID if a description is not valid. */
export function toParamsSchema(filename: string, { line, value }: InspectedParams): ParamsSchema {
  const parsed = declaredSchema.safeParse(value);
  if (!parsed.success) {
    const name = parsed.error.issues[0]?.path[0];
    const what = name === undefined ? 'PARAMS' : `the description of the parameter ${JSON.stringify(name)} in PARAMS`;
    throw new Fault('PARAMS_INVALID', `${filename}, line ${line}: ${what} is not valid`, {
      field: 'code.text',
      line,
      expected: `for each parameter a default value, or some of ${Object.keys(describedSchema.shape).join(', ')}`,
    });
  }
  const properties = Object.fromEntries(Object.entries(parsed.data).map(([name, given]) => [name, toProperty(given)]));
  const required = Object.keys(properties).filter((name) => properties[name]?.default === undefined);
  return { type: 'object', properties, required, additionalProperties: false };
}

function toProperty(given: z.infer<typeof declaredSchema>[string]): Property {
  if (Array.isArray(given)) return { type: 'array', default: given };
  if (typeof given === 'object') return given;
  return { type: typeof given as 'string' | 'number' | 'boolean', default: given };
}

type Params = Readonly<Record<string, unknown>>;

/**
 * Checks the given parameters, and adds the defaults of the missing ones. If the script does not describe its parameters, accepts all
 * parameters. Otherwise, each value gets its declared type.
 * @throws Fault PARAMS_INVALID with the name of the parameter.
 */
export function completeParams(declared: ParamsSchema | undefined, given: Params): Record<string, unknown> {
  if (declared === undefined) return { ...given };
  const { properties, ...schema } = declared;
  const typed = Object.fromEntries(
    Object.entries(given).map(([name, value]) => [name, toDeclaredType(value, properties[name])]),
  );
  const parsed = z.fromJSONSchema({ ...schema, properties } as never).safeParse(toPlainJson(typed));
  // `parsed.data` adds the defaults. For all other parameters, use the given values, so that numbers keep all their digits.
  if (parsed.success) return { ...(parsed.data as Params), ...typed };
  const [issue] = parsed.error.issues;
  const name = String(issue?.code === 'unrecognized_keys' ? issue.keys[0] : issue?.path[0]);
  const known = properties[name];
  if (known === undefined) throw createUnknownFault(name, Object.keys(properties));
  const isMissing = typed[name] === undefined;
  throw new Fault(
    'PARAMS_INVALID',
    isMissing ? `the parameter "${name}" is missing` : `the parameter "${name}" is not valid: ${issue?.message}`,
    {
      field: `params.${name}`,
      expected: known.description ?? known.title ?? known.type,
      ...(isMissing && { hint: `add --param ${name}=…` }),
    },
  );
}

/** A command line has no types: `--param id=5` sends a number, and `--param rate=.5` a text. The declaration corrects this guess. */
function toDeclaredType(value: unknown, { type, enum: choices, default: fallback }: Property = {}): unknown {
  const json = formatExactJson(value ?? null);
  if (!['string', 'number', 'boolean'].includes(getJsonType(json))) return value;
  const text = typeof value === 'string' ? value : json;
  const declared = type ?? typeof (choices?.find((choice) => String(choice) === text) ?? fallback);
  if (declared === 'string') return text;
  const needsNumber = declared === 'integer' || (declared === 'number' && typeof value === 'string');
  return needsNumber && /^[-+]?(?:\d{1,15}(?:\.\d*)?|\.\d+)(?:e[-+]?\d+)?$/i.test(text) ? Number(text) : value;
}

function createUnknownFault(name: string, known: readonly string[]): Fault {
  const similar = known.find((other) => isSimilar(name, other));
  const hint = similar === undefined ? '' : `; did you mean "${similar}"?`;
  return new Fault('PARAMS_INVALID', `there is no parameter "${name}"${hint}`, {
    field: `params.${name}`,
    expected: known.length === 0 ? 'no parameters' : known.join(', '),
  });
}
