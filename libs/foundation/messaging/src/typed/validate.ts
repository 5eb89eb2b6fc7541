import { Fault, createValidationFault } from '@das/contracts';
import { z } from 'zod';

/** Compiling a large schema costs as much CPU time as it saves in several hundred uses. So schemas of rare messages are never compiled. */
const usesBeforeCompiling = 200;

const known = new WeakMap<z.ZodType, { uses: number; best: z.ZodType }>();

/** Returns a schema with the same results and errors. Call it before each use: a frequently used schema is compiled into one function. */
export function compileIfHot<T>(schema: z.ZodType<T>): z.ZodType<T> {
  const entry = known.get(schema) ?? { uses: 0, best: schema };
  if (entry.uses === 0) known.set(schema, entry);
  if (entry.uses === usesBeforeCompiling) entry.best = z.compile(schema);
  entry.uses += 1;
  return entry.best as z.ZodType<T>;
}

/**
 * @throws Fault INTERNAL if the reply does not match the schema of the operation. The cause is a bug, or another version of the service.
 */
export function validateReply<Body>(schema: z.ZodType<Body>, body: unknown, name: string): Body {
  const read = compileIfHot(schema).safeParse(body);
  if (read.success) return read.data;
  const { message, details } = createValidationFault(read.error, `the reply to ${name} does not match its contract`);
  const { field, expected } = details;
  throw new Fault('INTERNAL', message, { field, expected, hint: 'check that all nodes have the same version' });
}
