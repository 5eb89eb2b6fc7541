import { Fault, createValidationFault } from '@das/contracts';
import type { z } from 'zod';
import { compileIfHot } from './hot-schemas.js';

/**
 * @throws Fault INTERNAL if the reply does not match the schema of the operation. The cause is a bug, or another version of the service.
 */
export function validateReply<Body>(schema: z.ZodType<Body>, body: unknown, name: string): Body {
  const read = compileIfHot(schema).safeParse(body);
  if (read.success) return read.data;
  const { message, details } = createValidationFault(read.error, `the reply to ${name} does not match its contract`);
  throw new Fault('INTERNAL', message, { ...details, hint: 'check that all nodes have the same version' });
}
