/* Connects a typed command with its items: it gets the rules of its placeholders, and the item if it has none. */
import type { CommandSpec } from '@das/contracts';
import { type ValueRules, runsItems } from '@das/contracts/parallel';
import { checkPerl } from '@das/gnu-options';
import { formatCount } from '@das/kernel';
import {
  type Placing,
  findMissingPosition,
  placeItemsInShell,
  placeItemsInWords,
  quoteWords,
  spellItem,
} from '../../core/syntax/placeholders.js';
import type { Row } from '../../core/items/groups.js';
import { UsageError } from '../../core/parse.js';
import type { ItemPlan } from '../../plan/items.js';
import type { Program } from '../program.js';

/** Returns the `command` of a submission, with its shell text or with the path of its file. */
export function describeCommand({ spec, code, shown }: Program) {
  const { run = 'shell', ...rest } = spec['command'] as Partial<CommandSpec>;
  const { words, values } = rest;
  return {
    ...rest,
    run,
    words,
    values,
    text: run === 'shell' ? new TextDecoder().decode(code.bytes) : (shown ?? code.filename),
  };
}

/** Returns the program as the cluster gets it. `fields` are the known names of fields. @throws UsageError. */
export function placeItems(
  program: Program,
  rules: Pick<Placing, 'values' | 'fields'>,
  { itemUse, itemOptions = {}, quotedWords }: ItemPlan,
  note: (message: string) => void,
): Program {
  const { spellings, repeats, quotes, prelude = '' } = itemOptions;
  const { text: typed, ...command } = describeCommand(program);
  const isBare = command.run === 'shell' && ['{}', spellItem(itemOptions)].includes(typed);
  const values: ValueRules = { ...rules.values, repeats, spellings: isBare ? undefined : spellings };
  const placing = { ...itemUse, ...rules, values };
  const missing = findMissingPosition([typed, ...(command.words ?? [])].join(' '), placing);
  if (missing !== undefined)
    note(`${missing} stays in the command as text, because an item has ${formatCount(values.count ?? 0, 'value')}`);
  const own = itemUse?.stdinFlag === '--line-by-line' ? {} : { values, perItem: true };
  const withCommand = (more: object) => ({ ...program.spec, command: { ...command, ...own, ...more } });
  if (command.run !== 'shell') {
    const words = placeItemsInWords(command.words ?? [], placing);
    return { ...program, spec: withCommand(words.length === 0 ? {} : { words }) };
  }
  checkPerl(prelude);
  // Only the text `{}` runs an item as shell text. With `-q`, the values are a program and its arguments.
  const bare = quotes === true ? "''{}" : prelude === '' ? '{}' : 'eval {}';
  const text = isBare ? bare : placeItemsInShell(quotedWords ? quoteWords(quotedWords, placing) : typed, placing);
  return { ...program, code: { ...program.code, bytes: Buffer.from(prelude + text) }, spec: withCommand({}) };
}

/** Matches a value that a shell would not read as one unchanged word. */
const special = /[^\p{L}\p{N}_@%+=:,./-]/u;

/**
 * Reports the placeholders of shell text that do not work as in GNU parallel. If a second shell reads a placeholder, returns a function that
 * gets the values of items, and warns once. @throws UsageError for a placeholder that cannot work.
 */
export async function watchPlaceholders(
  program: Program,
  fields: Placing['fields'],
  note: (message: string) => void,
): Promise<((values: Row) => void) | undefined> {
  const { run, text, words = [], values } = describeCommand(program);
  const source = run === 'shell' ? text : quoteWords(words, { fields, values });
  // Few commands need the parser, which would delay all others.
  if (!/<<|sh\b|eval|trap|\$\{?\w+\{|\$\{\}/.test(source) || runsItems(text, values) || text.endsWith('; eval {}'))
    return undefined;
  const { compileShell } = await import('@das/workers/command');
  const { groups, notes, fault, isMisused } = compileShell(source, { fields, values });
  if (run === 'shell' && fault && isMisused) throw new UsageError(fault.message);
  for (const message of notes) note(message);
  if (!groups.flat().some((piece) => typeof piece !== 'string' && piece.isInScript)) return undefined;
  let hasWarned = false;
  return (row) => {
    const value = hasWarned ? undefined : row.find((one) => special.test(one));
    if (value === undefined) return;
    hasWarned = true;
    note(
      `a second shell reads the item ${JSON.stringify(value.slice(0, 100))} as shell text, and can split or run it; ` +
        `pass it as an argument instead, as in sh -c 'echo "$1"' sh {}`,
    );
  };
}
