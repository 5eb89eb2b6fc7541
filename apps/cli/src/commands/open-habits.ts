import type { CommandSpec } from '@das/contracts';
import { parseOutputName } from '../core/output-name.js';
import { UsageError } from '../core/parse.js';
import { describeCommand } from '../input/command/place-items.js';
import { type Program, isCommand } from '../input/program.js';
import type { PrintContext } from '../output/items/command-results.js';
import type { OutputHabits } from '../output/items/output-habits.js';

type HabitContext = PrintContext & { readonly options: { readonly detach?: boolean; readonly outputFormat?: string } };

const findSet = (flags: Readonly<Record<string, unknown>>): string | undefined =>
  Object.keys(flags).find((flag) => flags[flag] !== undefined);

/** Returns undefined unless an option of GNU parallel shapes the output. @throws UsageError, OutputError. */
export async function openHabits(context: HabitContext): Promise<OutputHabits | undefined> {
  const { tagString, verbose, traces, lineBuffer, joblog, resultsDir, ...own } = context.options;
  const ofBytes = findSet({
    '--tag': tagString,
    '-v': verbose,
    '-t': traces,
    '--line-buffer': lineBuffer,
    '--results': resultsDir,
  });
  const habit = ofBytes ?? findSet({ '--joblog': joblog });
  if (habit === undefined) return undefined;
  const forms = {
    '--json': own.json,
    '--with-items': own.withItems,
    '--unordered': own.unordered,
    'a table': parseOutputName(own.output).table,
  };
  const other = findSet({
    '--detach': own.detach,
    'output-format=json': own.outputFormat === 'json' || undefined,
    ...(ofBytes && forms),
  });
  if (other !== undefined)
    throw new UsageError(`${habit} cannot be combined with ${other}`, { hint: 'omit one of them' });
  return (await import('../output/items/output-habits.js')).OutputHabits.open(context);
}

/** Returns the program as a command, because only a command has the output that the habits shape. @throws UsageError. */
export function requireCommand(program: Program): Program {
  if (isCommand(program)) return program;
  if (program.fallback !== undefined) return program.fallback;
  throw new UsageError('these options of GNU parallel apply only to a command, not to a script with functions', {
    hint: 'omit them, or name the interpreter: das run python3 FILE',
  });
}

/** Adds what the habits need from the cluster. @throws UsageError. */
export function withHabits(program: Program, habits: OutputHabits): Program {
  const command = { ...(program.spec['command'] as Partial<CommandSpec>), ...habits.prepare(describeCommand(program)) };
  return { ...program, spec: { ...program.spec, command } };
}
