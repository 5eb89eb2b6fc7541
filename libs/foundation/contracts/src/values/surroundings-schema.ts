import { z } from 'zod';
import { surroundingVariables } from './surroundings.js';

/** Lists the variables that the client has, but does not send. `das_worker/withheld.py` describes the format. */
const withheldNames = 'DAS_WITHHELD_VARIABLES';
/** The list has room for some thousand names. Every assignment contains it. */
const charsMax = { value: 200, list: 64 * 1024 } as const;

/** It has its own file, because browsers load the functions of surroundings.ts without zod. */
export const surroundingsSchema = z
  .record(z.string(), z.string().min(1).max(charsMax.list))
  .refine(
    (values) => Object.keys(values).every((name) => name === withheldNames || surroundingVariables.includes(name)),
    'expected only TZ, NODE_ENV, LANG, LANGUAGE and LC_ variables; pass others in `env`',
  )
  .refine(
    (values) =>
      Object.entries(values).every(([name, { length }]) => name === withheldNames || length <= charsMax.value),
    `expected values of at most ${charsMax.value} characters`,
  )
  .refine((values) => !Object.values(values).some((value) => value.includes('\0')), 'expected values without NUL')
  .describe(
    'the variables TZ, NODE_ENV, LANG, LANGUAGE and LC_* of the client, for a sandbox (default: TZ=UTC and LANG=C.UTF-8). Logs do not hide their values, and `env` takes precedence. DAS_WITHHELD_VARIABLES has names, separated by spaces: a Python script fails if it reads one of these variables and lacks it',
  );
