import { isSimilar } from '@das/kernel';
import { z } from 'zod';
import { Fault } from './errors.js';

type Issue = z.core.$ZodIssue;

/** Maximum length of an unknown field's name in a fault (characters). The sender chooses the name, so it can have any length. */
const fieldCharsMax = 200;

/**
 * Returns the value with the defaults of the schema. Without `hint`, a fault shows the `example` in the metadata of the schema.
 * @throws Fault REQUEST_INVALID, see {@link createValidationFault}.
 */
export function parseValid<T>(schema: z.ZodType<T>, value: unknown, what: string, hint?: string): T {
  const read = schema.safeParse(value);
  if (read.success) return read.data;
  const example = schema.meta()?.['example'];
  throw createValidationFault(
    read.error,
    what,
    hint ?? (example === undefined ? undefined : `send a value like ${JSON.stringify(example)}`),
    schema,
  );
}

/**
 * Returns a fault for the first problem of an invalid value. The fault names the field and the expected value. REST and NATS use the same
 * text. With `schema`, the fault for an unknown field suggests a similar field.
 */
export function createValidationFault(error: z.core.$ZodError, what: string, hint?: string, schema?: z.ZodType): Fault {
  const [first] = error.issues;
  // An integer is first compared with 2^53, and then with the limit of its field.
  const isSame = ({ code, path }: Issue): boolean => code === first?.code && path.join() === first.path.join();
  const issue = findInnermost(first?.code.startsWith('too_') ? error.issues.findLast(isSame) : first);
  if (issue === undefined) return new Fault('REQUEST_INVALID', `${what} is not valid`);
  if (issue.code === 'unrecognized_keys') return createUnknownFieldFault(issue, what, listFields(schema, issue.path));
  const field = issue.path.map(String).join('.');
  const named = field === '' ? what : `${what}: ${field}`;
  return new Fault('REQUEST_INVALID', `${named}: ${shortenMessage(issue)}`, {
    field: field === '' ? undefined : field,
    expected: describeExpected(issue),
    hint,
    annotations: [
      { code: 'field', quote: `${named}: ` },
      ...(issue.code === 'too_small' || issue.code === 'too_big' ? [{ code: 'outOfRange' } as const] : []),
    ],
  });
}

/** Shortens a message of zod: `Invalid input: expected object, received undefined` becomes `expected object, got nothing`. */
function shortenMessage({ message }: Issue): string {
  return message
    .replace(/^Invalid input: /, '')
    .replace(/, received (\w+)$/, (_, got: string) => `, got ${got === 'undefined' ? 'nothing' : got}`);
}

function createUnknownFieldFault(
  issue: Issue & { code: 'unrecognized_keys' },
  what: string,
  known: readonly string[],
): Fault {
  const [name = ''] = issue.keys;
  const similar = known.find((other) => isSimilar(name, other) || name === other.replace(/(Ms|Bytes)$/, ''));
  const suggestion = similar === undefined ? '' : `; did you mean ${similar}?`;
  const field = [...issue.path, issue.keys[0]].map(String).join('.').slice(0, fieldCharsMax);
  return new Fault('REQUEST_INVALID', `${what}: there is no field ${field}${suggestion}`, {
    field,
    expected: 'only fields of the schema',
    hint: 'GET /openapi.json lists the fields',
    annotations: [{ code: 'restHint' }],
  });
}

/** Returns the names of the fields of the object at `path`. Returns none inside a union, because its branches have different fields. */
function listFields(schema: unknown, path: readonly PropertyKey[]): string[] {
  if (schema instanceof z.ZodOptional || schema instanceof z.ZodDefault) return listFields(schema.unwrap(), path);
  if (schema instanceof z.ZodReadonly) return listFields(schema.unwrap(), path);
  if (schema instanceof z.ZodArray) return listFields(schema.element, path.slice(1));
  if (!(schema instanceof z.ZodObject)) return [];
  return path.length === 0 ? Object.keys(schema.shape) : listFields(schema.shape[String(path[0])], path.slice(1));
}

/**
 * Returns the issue to report. If a value matches no branch of a union, zod lists the issues of every branch. The user probably meant a
 * branch that permits all fields of the value, so this function returns the deepest issue of such branches. If there is no such branch, it
 * returns the issue about the first unknown field.
 */
function findInnermost(issue: Issue | undefined): Issue | undefined {
  if (issue?.code !== 'invalid_union') return issue;
  const known = issue.errors.filter((branch) => !branch.some(isUnknownField));
  const deepest = known.flat().sort((a, b) => b.path.length - a.path.length)[0];
  const closest = deepest ?? issue.errors.flat().find(isUnknownField);
  if (closest === undefined || (closest.path.length === 0 && !isUnknownField(closest))) return issue;
  return findInnermost({ ...closest, path: [...issue.path, ...closest.path] });
}

const isUnknownField = (issue: Issue): boolean => issue.code === 'unrecognized_keys';

function describeExpected(issue: Issue): string {
  switch (issue.code) {
    case 'invalid_type':
      return issue.expected;
    case 'too_small':
      return `at least ${String(issue.minimum)}`;
    case 'too_big':
      return `at most ${String(issue.maximum)}`;
    case 'invalid_value':
      return `one of ${issue.values.map((value) => JSON.stringify(value)).join(', ')}`;
    default:
      return issue.message.replace(/^expected /, '');
  }
}
