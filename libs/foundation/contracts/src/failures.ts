import { z } from 'zod';
import { count, nodeIdSchema, partIdSchema } from './values/ids.js';

/* The failed items of a job in the API. */

/** ID of a group of failures. Equal errors have the same ID in every request. */
export const failureGroupIdSchema = z.string().regex(/^[0-9a-f]{12}$/, 'expected the id of a group of failures');

/** Failed items whose error code, exception and line of code are the same. */
const failureGroupSchema = z.object({
  id: failureGroupIdSchema,
  code: z.string(),
  error: z.string().optional().describe('name of the exception, e.g. ValueError'),
  message: z.string().describe('message of the first failure'),
  items: count('number of failed items; 0 if a step failed'),
  numbers: z.array(count('number of an item')).describe('the first failed items, at most 5'),
  messages: z
    .array(z.string())
    .optional()
    .describe('the message of each item in `numbers`; present only if the messages of the group differ'),
  first: z
    .object({
      item: count('number of the item').optional(),
      text: z.string().optional().describe('first characters of the item'),
      node: nodeIdSchema.optional(),
      part: partIdSchema,
      at: z.number().optional().describe('ms since 1970, database clock'),
    })
    .describe('the first failure of the group, in the order of the items'),
  traceback: z.string().optional(),
  hint: z.string().optional(),
});
export type FailureGroup = z.infer<typeof failureGroupSchema>;

export const failuresViewSchema = z.object({
  groups: z.array(failureGroupSchema).describe('the groups with the most items, the largest first'),
  more: count('number of failed items that are in no group'),
});
export type FailuresView = z.infer<typeof failuresViewSchema>;

/** Returns whether the code of a failure says that a command has ended with an error. */
export const isCommandExit = (code: string): boolean => code === 'COMMAND_FAILED' || code === 'COMMAND_NOT_RUN';
