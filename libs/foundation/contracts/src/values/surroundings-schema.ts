import { z } from 'zod';
import { surroundingVariables } from './surroundings.js';

/** It has its own file, because browsers load the functions of surroundings.ts without zod. */
export const surroundingsSchema = z
  .record(z.string(), z.string().min(1).max(200))
  .refine(
    (values) => Object.keys(values).every((name) => surroundingVariables.includes(name)),
    'expected only TZ, NODE_ENV, LANG, LANGUAGE and LC_ variables; pass others in `env`',
  )
  .refine((values) => !Object.values(values).some((value) => value.includes('\0')), 'expected values without NUL')
  .describe(
    'the variables TZ, NODE_ENV, LANG, LANGUAGE and LC_* of the client, for a sandbox (default: TZ=UTC and LANG=C.UTF-8). Logs do not hide their values, and `env` takes precedence',
  );
