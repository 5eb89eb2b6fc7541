import { z } from 'zod';
import { digestSchema } from './values/ids.js';
import { defineField } from './values/option.js';
import { valueRulesSchema } from './parallel/placeholders.js';

/**
 * Maximum length of one argument of a command (characters). Linux accepts 128 KiB. The difference is reserved for the values that replace
 * placeholders such as `{}`.
 */
const wordCharsMax = 32_768;
const wordsMax = 512;

/** Maximum number of ranges in `skip`. Every assignment contains them. */
export const skippedRangesMax = 10_000;

const graceMsMax = 600_000;
/** Default time between SIGTERM and SIGKILL, if the command does not stop (ms). */
export const graceMsDefault = 10_000;

const lineFormatSchema = z.enum(['text', 'json']);

/** The options of a command with items. A resubmission keeps them, even if it replaces the command. */
export const commandOptionsSchema = z.strictObject({
  perItem: defineField(z.boolean(), {
    flag: '--per-item',
    unit: 'switch',
    group: 'code',
    help: 'start a process for each item, instead of writing lines to one',
    fallback: 'if the command has a placeholder such as {}',
    needs: 'command',
  }),
  items: defineField(lineFormatSchema, {
    flag: '--set item-format',
    unit: 'text',
    placeholder: 'format',
    group: 'input',
    help: 'format of the items that a command reads: text, or json to encode text items as JSON too',
    fallback: 'text',
    needs: 'lines',
  }),
  results: defineField(lineFormatSchema, {
    flag: '--set output-format',
    unit: 'text',
    placeholder: 'format',
    group: 'results',
    help: 'format of the lines that a command writes: text or json',
    fallback: 'text',
    needs: 'command',
  }),
});
const { perItem, items, results } = commandOptionsSchema.shape;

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
    perItem: perItem.default(false),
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
    timed: z
      .boolean()
      .optional()
      .describe('add the node, the slot, the start and the duration to the result of each item'),
    live: z.boolean().optional().describe('also send the output of the items as `output` events while they run'),
    skip: z
      .array(z.tuple([z.int().min(0), z.int().min(1)]))
      .max(skippedRangesMax)
      .optional()
      .describe('ascending ranges [from, to) of items that keep their numbers, but do not run'),
    values: valueRulesSchema.optional(),
    items: items.default('text'),
    results: results.default('text'),
  })
  .describe('how a command runs');
export type CommandSpec = z.infer<typeof commandSchema>;

/** Converts Windows line ends. Otherwise the kernel would include the carriage return after `#!…` in the name of the interpreter. */
export const withUnixLines = (text: string): string => (/(?<!\r)\n/.test(text) ? text : text.replaceAll('\r\n', '\n'));

/** Returns whether the result of each item of a job is the output of a command, and no JSON value. */
export const hasOutput = ({ command }: { readonly command?: CommandSpec | undefined }): boolean =>
  command?.results === 'text' && command.once !== true;
