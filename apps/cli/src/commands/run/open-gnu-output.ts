import type { CommandSpec, Submission } from '@das/contracts';
import { UsageError, parseOutputName } from '../../core/parse.js';
import { type Program, isCommand } from '../../input/program.js';
import { describeCommand } from '../../input/run-line/place-items.js';
import type { PrintContext } from '../../output/items/command-results.js';
import type { GnuOutput } from '../../output/items/gnu-output.js';
import type { InputOptions } from './open-input.js';

type GnuContext = PrintContext & { readonly options: { readonly detach?: boolean; readonly outputFormat?: string } };

const findSet = (flags: Readonly<Record<string, unknown>>): string | undefined =>
  Object.keys(flags).find((flag) => flags[flag] !== undefined);

/** Returns undefined unless an option of GNU parallel shapes the output. @throws UsageError, OutputError. */
export async function openGnuOutput(context: GnuContext, isRetry = false): Promise<GnuOutput | undefined> {
  const { tagString, verbose, traces, lineBuffer, joblog, resultsDir, ...own } = context.options;
  const ofBytes = findSet({
    '--tag': tagString,
    '-v': verbose,
    '-t': traces,
    '--line-buffer': lineBuffer,
    '--results': resultsDir,
  });
  const option = ofBytes ?? findSet({ '--joblog': joblog });
  if (option === undefined) return undefined;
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
  if (other !== undefined && isRetry)
    return void context.note(`with ${other}, the retry does not use ${option} of the old job`);
  if (other !== undefined)
    throw new UsageError(`${option} cannot be combined with ${other}`, { hint: 'omit one of them' });
  return (await import('../../output/items/gnu-output.js')).GnuOutput.open(context, isRetry);
}

/** Returns the program as a command, because the options of GNU parallel apply only to commands. @throws UsageError. */
export function requireCommand(program: Program): Program {
  if (isCommand(program)) return program;
  if (program.fallback !== undefined) return program.fallback;
  throw new UsageError('these options of GNU parallel apply only to a command, not to a script with functions', {
    hint: 'omit them, or name the interpreter: das run python3 FILE',
  });
}

/** Adds what the GNU options need from the cluster. @throws UsageError. */
export function withGnuOutput(program: Program, gnuOutput: GnuOutput, isInPlace = false): Program {
  return { ...program, spec: withCommandFields(program.spec, gnuOutput.prepare(describeCommand(program), isInPlace)) };
}

export function withCommandFields(spec: Program['spec'], fields: Partial<CommandSpec> | undefined): Program['spec'] {
  return fields === undefined ? spec : { ...spec, command: { ...(spec['command'] as object), ...fields } };
}

/** Returns the option that tells `--results` to which lists the values of a group belong. */
export function countGroupedLists({ itemOptions = {}, lists }: InputOptions): { groupedLists?: number } {
  const { groupSize, lineCount, grouping } = itemOptions;
  return (groupSize ?? lineCount ?? grouping) === undefined ? {} : { groupedLists: lists?.length ?? 1 };
}

/** Prepares the GNU options of a retry for its command, and returns the fields that its request needs. @throws UsageError. */
export function prepareRetry(
  gnuOutput: GnuOutput,
  { code, command }: Submission,
  program: Program | undefined,
  isInPlace: boolean,
): Partial<CommandSpec> {
  const old = {
    ...command,
    run: command?.run ?? 'shell',
    text: (command?.run === 'file' ? code?.filename : code?.text) ?? '',
  };
  const { timed, live } = gnuOutput.prepare(
    program && isCommand(program) ? { ...describeCommand(program), values: old.values } : old,
    isInPlace,
  );
  return { timed, live };
}
