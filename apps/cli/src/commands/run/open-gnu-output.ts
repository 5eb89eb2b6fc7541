import type { CommandSpec, Submission } from '@das/contracts';
import type { Context } from '../../context.js';
import { UsageError, findGiven, parseOutputName } from '../../core/parse.js';
import { type Program, isCommand } from '../../input/program.js';
import { describeCommand } from '../../input/run-line/place-items.js';
import type { GnuOutput } from '../../output/items/gnu-output.js';
import type { OutputPlan } from '../../plan/output.js';

/** Returns undefined unless an option of GNU parallel shapes the output. @throws UsageError, OutputError. */
export async function openGnuOutput(
  context: Context,
  plan: OutputPlan,
  isResubmission = false,
): Promise<GnuOutput | undefined> {
  const { tagString, verbose, traces, lineBuffer, joblog, resultsDir } = plan.gnu;
  const ofBytes = findGiven({
    '--tag': tagString,
    '-v': verbose,
    '-t': traces,
    '--line-buffer': lineBuffer,
    '--results': resultsDir,
  });
  const option = ofBytes ?? findGiven({ '--joblog': joblog });
  if (option === undefined) return undefined;
  const forms = {
    '--json': context.options.json,
    '--with-items': plan.withItems,
    '--unordered': plan.unordered,
    'a table': parseOutputName(plan.output).table,
  };
  const other = findGiven({
    '--detach': plan.detach,
    'output-format=json': plan.outputFormat === 'json' || undefined,
    ...(ofBytes && forms),
  });
  if (other !== undefined && isResubmission)
    return void context.note(`with ${other}, the retry does not use ${option} of the old job`);
  if (other !== undefined)
    throw new UsageError(`${option} cannot be combined with ${other}`, { hint: 'omit one of them' });
  return (await import('../../output/items/gnu-output.js')).GnuOutput.open(context, plan, isResubmission);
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
export function withGnuOutput(program: Program, gnuOutput: GnuOutput, isWorkspaceJob = false): Program {
  return {
    ...program,
    spec: withCommandFields(program.spec, gnuOutput.prepare(describeCommand(program), isWorkspaceJob)),
  };
}

export function withCommandFields(spec: Program['spec'], fields: Partial<CommandSpec> | undefined): Program['spec'] {
  return fields === undefined ? spec : { ...spec, command: { ...(spec['command'] as object), ...fields } };
}

/** Prepares the GNU options of a resubmission for its command, and returns the fields that its request needs. @throws UsageError. */
export function prepareResubmission(
  gnuOutput: GnuOutput,
  { code, command }: Submission,
  program: Program | undefined,
  isWorkspaceJob: boolean,
): Partial<CommandSpec> {
  const old = {
    ...command,
    run: command?.run ?? 'shell',
    text: (command?.run === 'file' ? code?.filename : code?.text) ?? '',
  };
  const { timed, live } = gnuOutput.prepare(
    program && isCommand(program) ? { ...describeCommand(program), values: old.values } : old,
    isWorkspaceJob,
  );
  return { timed, live };
}
