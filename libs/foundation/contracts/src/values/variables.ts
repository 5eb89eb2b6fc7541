import { z } from 'zod';

/** Limits of the variables of a job. Every assignment contains them. */
export const variableLimits = { count: 200, nameChars: 200, bytes: 32 * 1024 } as const;

/** Name of an environment variable that a user passes to scripts. The node sets the excluded names itself. A client sets `unmaskedNamesVariable`. */
export const variableNameSchema = z
  .string()
  .max(variableLimits.nameChars)
  .regex(/^(?!DAS_(?!UNMASKED_VARIABLES$)|TRACEPARENT$|CUDA_VISIBLE_DEVICES$|__proto__$)[A-Za-z_]\w*$/);

/** Describes the names that {@link variableNameSchema} accepts. Errors never show an invalid name, because it may be a misplaced value. */
export const variableNameRule =
  'names of letters, digits and _ that do not begin with a digit or DAS_, except TRACEPARENT and CUDA_VISIBLE_DEVICES (use --gpus)';

/** The variables of a submission. A name with null stands for the value of another job. */
export const variablesSchema = z
  .record(z.string(), z.string().nullable())
  .refine((env) => Object.keys(env).every((name) => variableNameSchema.safeParse(name).success), {
    message: `expected ${variableNameRule}`,
    abort: true,
  })
  .refine(
    (env) => Object.keys(env).length <= variableLimits.count,
    `expected at most ${variableLimits.count} variables`,
  )
  .refine((env) => !Object.values(env).some((value) => value?.includes('\0')), 'expected values without NUL');

/** Environment variables with their values. */
export type Variables = Readonly<Record<string, string>>;
