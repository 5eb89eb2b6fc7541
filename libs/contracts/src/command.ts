import { z } from 'zod';
import { digestSchema } from './values/ids.js';

/**
 * Maximum length of one argument of a command (characters). Linux accepts 128 KiB. The difference is reserved for the values that replace
 * placeholders such as `{}`.
 */
const wordCharsMax = 32_768;
const wordsMax = 512;

const graceMsMax = 600_000;
/** Default time between SIGTERM and SIGKILL, if the command does not stop (ms). */
export const graceMsDefault = 10_000;

/** Options for a job whose language is `command`. The command itself is in `code.text`. */
export const commandSchema = z
  .strictObject({
    run: z
      .enum(['shell', 'words', 'file'])
      .default('shell')
      .describe(
        'shell: bash (or /bin/sh on a node without bash) runs code.text; words: runs the program and arguments in `words`; file: code.text is the program',
      ),
    words: z
      .array(z.string().max(wordCharsMax))
      .max(wordsMax)
      .readonly()
      .default([])
      .describe('for `words`: the program and its arguments; for `file`: the arguments'),
    perItem: z
      .boolean()
      .default(false)
      .describe(
        'start one process per item instead of writing items as lines; always the case if the command contains a placeholder like {}',
      ),
    once: z
      .boolean()
      .optional()
      .describe(
        'run the command exactly once, without items, and store its output; it is never repeated, even if its node is lost',
      ),
    stdin: digestSchema
      .optional()
      .describe('for `once`: the object with the standard input of the command (POST /v1/objects; default: empty)'),
    graceMs: z
      .int()
      .min(0)
      .max(graceMsMax)
      .optional()
      .describe(
        `for \`once\`: time between SIGTERM and SIGKILL when the command is stopped (ms; default: ${graceMsDefault})`,
      ),
    items: z
      .enum(['text', 'json'])
      .default('text')
      .describe('text: strings are written without quotes, other items as JSON; json: all items are written as JSON'),
    results: z.enum(['text', 'json']).default('text').describe('format of the output of the command: text or JSON'),
  })
  .describe('how a command runs');
export type CommandSpec = z.infer<typeof commandSchema>;
