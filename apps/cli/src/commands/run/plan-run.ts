/* Turns a command line into a plan. No other file of `das run` sees the flags: each gets the part of the plan that it needs. */
import { resolve } from 'node:path';
import { idempotencyKeyPattern } from '@das/contracts';
import { createValueError } from '@das/kernel';
import { checkSentFiles } from '@das/sent-files';
import type { Translated } from '@das/gnu-options';
import type { Context, GlobalOptions } from '../../context.js';
import { parseJobOptions } from '../../core/options.js';
import { UsageError, parseParams, parseParamsFile } from '../../core/parse.js';
import { resolveFolders, resolveVenv } from '../../input/node-paths.js';
import { readFileText } from '../../input/read-files.js';
import { readRunLine } from '../../input/run-line/run-line.js';
import { type VariableOptions, readVariables } from '../../input/variables.js';
import { type ItemFlags, type ItemPlan, planItems } from '../../plan/items.js';
import { type MachineFlags, type MachinePlan, planMachines } from '../../plan/machines.js';
import { type ModeFlags, type ModePlan, planMode } from '../../plan/mode.js';
import { type OutputFlags, type OutputPlan, planOutput } from '../../plan/output.js';
import { type ProgramFlags, type ProgramPlan, planProgram } from '../../plan/program.js';

/** The job options that need files or variables of this machine. */
interface SpecFlags extends VariableOptions, Pick<ModePlan, 'read' | 'write'> {
  readonly param?: readonly string[];
  readonly metadata?: string;
  readonly venv?: string;
}

/** The flags of `das run` and `das retry`, as the parser has stored them. */
export type JobFlags = GlobalOptions & SpecFlags & ProgramFlags & ModeFlags & MachineFlags & OutputFlags;
export type RunFlags = JobFlags &
  ItemFlags & { readonly gnu?: Translated['options']; readonly idempotencyKey?: string };

/** Fields of a submission that go to the cluster as they are. The cluster validates them. */
export type SpecFields = Readonly<Record<string, unknown>>;

/** The plan of a resubmission, whose items come from the old job. */
export interface JobPlan {
  readonly program: ProgramPlan;
  readonly mode: ModePlan;
  readonly machines: MachinePlan;
  readonly output: OutputPlan;
  readonly spec: SpecFields;
}

export interface RunPlan extends JobPlan {
  /** The script and its arguments, or the words of `--command --`. */
  readonly words: readonly string[];
  readonly items: ItemPlan;
  /** `--set idempotency-key`. */
  readonly key: string | undefined;
}

/** Needs no cluster, so a mistake is reported before one starts. @throws UsageError. */
export async function planRun({ options, io, note }: Context<RunFlags>, typed: readonly string[]): Promise<RunPlan> {
  const { itemOptions, transferFiles, gnuNotes = [], ...gnu } = options.gnu ?? {};
  for (const text of gnuNotes) note(text);
  const { words, options: implied } = readRunLine(typed, { ...options, itemOptions }, io, note);
  // `--results` must know to which lists the values of a group belong.
  const isGrouped = (itemOptions?.groupSize ?? itemOptions?.lineCount ?? itemOptions?.grouping) !== undefined;
  const groups = isGrouped && { groupedLists: implied.lists?.length ?? 1 };
  const flags = { ...options, ...implied, itemOptions, transferFiles, gnu: { ...gnu, ...groups } };
  const plan = await planJob(flags, io);
  const items = planItems({ ...flags, follow: plan.output.follow }, plan.spec, io.piped);
  return {
    ...plan,
    spec: { ...isolateItems(plan), ...plan.spec },
    words,
    items,
    key: checkKey(options.idempotencyKey, plan),
  };
}

function checkKey(key: string | undefined, { spec, output }: JobPlan): string | undefined {
  if (key !== undefined && (spec['resume'] === true || output.gnu.joblog !== undefined))
    throw new UsageError(
      '--set idempotency-key cannot be used with --resume or --joblog, which continue in a new job',
      {
        field: '--set idempotency-key',
        hint: 'omit the key, or run the failed items of its job with das retry',
      },
    );
  // The cluster would remove the quotes around a key.
  if (key === undefined || (idempotencyKeyPattern.test(key) && !key.startsWith('"'))) return key;
  const expected = '1 to 255 visible ASCII characters, without spaces or a leading quote';
  throw createValueError(key, 'a key', '--set idempotency-key', expected);
}

/** The items of a part share the copies of their files. In GNU parallel, an item gets a new copy of an input that another one has deleted. */
const isolateItems = ({ mode, spec }: JobPlan): SpecFields =>
  mode.transfer?.keepsInputs === true && spec['itemsPerSlot'] === undefined ? { itemsPerPart: 1 } : {};

/** @throws UsageError. */
export const planJob = async (flags: JobFlags, io: Context['io']): Promise<JobPlan> => ({
  machines: await planMachines(flags, io),
  output: planOutput(flags),
  program: planProgram(flags),
  mode: planMode(flags),
  spec: await createSpec(flags, io),
});

async function createSpec(flags: SpecFlags, io: Context['io']): Promise<SpecFields> {
  return {
    ...parseJobOptions(flags),
    ...resolveFolders(flags, io),
    params: await readParams(flags.param ?? [], io),
    metadata: flags.metadata === undefined ? undefined : parseParamsFile(flags.metadata, 'the value', '--set metadata'),
    env: await readVariables(flags, io),
    venv: flags.venv === undefined ? undefined : await resolveVenv(flags.venv, io.cwd),
  };
}

/** Reads the values of `--param`, which are `NAME=VALUE` or `@FILE`. Later values win. */
async function readParams(given: readonly string[], { cwd, env }: Context['io']): Promise<Record<string, unknown>> {
  const readFile = async (file: string) => {
    await checkSentFiles([resolve(cwd, file)], env, '--param');
    return parseParamsFile(await readFileText(resolve(cwd, file), file, '--param'), file);
  };
  let params = {};
  for (const one of given)
    params = { ...params, ...(one.startsWith('@') ? await readFile(one.slice(1)) : parseParams([one])) };
  return params;
}
