import { ProblemError } from '@das/api-client';
import { jobDefaults } from '@das/contracts';
import { type Context, withOneClient, withoutFlags } from '../../context.js';
import type { Upload } from '../../input/input.js';
import { createOrigin } from '../../input/origin.js';
import { type Program, isCommand } from '../../input/program.js';
import type { Work } from '../../input/run-line/open-values.js';
import { checkProgram, chooseMode } from '../../modes/choose-mode.js';
import type { Draft } from '../../modes/mode.js';
import { checkOutput } from '../../output/destination/destination.js';
import { checkOutputFolder } from '../../output/destination/output-folder.js';
import { type ItemPlan, describeInput } from '../../plan/items.js';
import { keepPipe, listCommands } from './list-commands.js';
import { openGnuOutput, requireCommand, withGnuOutput } from './open-gnu-output.js';
import { openStandardInput } from './open-input.js';
import { type NamedInput, openNamed, openWork } from './open-work.js';
import { type RunFlags, type RunPlan, type SpecFields, planRun } from './plan-run.js';
import { type Submitted, JobRun } from './run-job.js';

/** `das run`: submits a job, shows its progress and prints the result. Ctrl-C cancels the job. */
export async function run(given: Context<RunFlags>, _: string, typed: readonly string[]): Promise<void> {
  const plan = await planRun(given, typed);
  const { words, program, items, output } = plan;
  const context = withOneClient(withoutFlags(given));
  await checkProgram(context.io, plan.mode, words, program);
  const spec = completeSpec(context, plan);
  const named = await openNamed(context, items);
  await checkOutput(output.output, context.io);
  await checkOutputFolder(output, context.io);
  const gnuOutput = await openGnuOutput(context, output);
  if (output.dryRun === true) return (await import('./dry-run.js')).printDryRun(context, plan, named, gnuOutput);
  const mode = await chooseMode(context, plan.mode, program.script);
  const found = await mode.resolveProgram(words, program);
  const code = gnuOutput ? requireCommand(found) : found;
  const machines = (await mode.narrowMachines?.(plan.machines, code)) ?? plan.machines;
  const request = { spec, items, script: program.script, acceptsChanges: plan.mode.yes, key: plan.key };
  const jobRun = await JobRun.open(context, mode, { ...output, gnuOutput }, machines);
  await jobRun.complete(submitRun(jobRun, request, code, named));
}

/** Adds the fields of the submission that a resubmission does not have. */
function completeSpec(context: Context, plan: RunPlan): SpecFields {
  const input = describeInput(plan.items);
  const { sample } = plan.items;
  // The mode learns from the joblog whether it is resumed.
  const ownResume = plan.output.gnu.joblog !== undefined && { resume: undefined };
  return { ...plan.spec, ...ownResume, input, sample, origin: createOrigin(context, plan) };
}

/** The values that the submissions of one command share. */
interface Request {
  readonly spec: SpecFields;
  readonly items: ItemPlan;
  readonly script: string | undefined;
  /** `--yes`. */
  readonly acceptsChanges: boolean | undefined;
  readonly key: string | undefined;
}

/**
 * Submits a job. Only the cluster can check which functions a script defines, so a second submission may be necessary. If the script needs
 * items, the second submission adds the piped input. If the script begins with `#!` and defines no functions, the second submission runs it
 * as a program.
 * @throws ProblemError, NoClusterError, UsageError.
 */
async function submitRun(run: JobRun, request: Request, given: Program, named: NamedInput): Promise<Submitted> {
  const {
    context,
    interrupt,
    mode,
    output: { gnuOutput },
  } = run;
  const { spec, items, script } = request;
  const { program, upload } = await openCompleteWork(run, request, given, named);
  try {
    const sent = gnuOutput ? withGnuOutput({ ...program, shown: script }, gnuOutput, mode.isWorkspaceJob) : program;
    // A workspace job first looks for the series of its log, which knows the items by their values.
    if (!mode.isWorkspaceJob && request.acceptsChanges !== true) await gnuOutput?.joblog?.checkNumbers();
    return { job: await run.submit({ ...createDraft(spec, sent, upload), key: request.key }), upload };
  } catch (thrown) {
    const code = thrown instanceof ProblemError ? thrown.problem.code : undefined;
    interrupt.onRejected();
    if (code === 'INPUT_MISSING' && upload === undefined && !isCommand(program)) {
      const piped = await interrupt.waitFor(openStandardInput(context, items));
      if (piped !== undefined) return submitRun(run, request, program, { upload: piped });
    }
    if (code !== 'SCRIPT_NO_FUNCTION' || program.fallback === undefined || upload?.close !== undefined) throw thrown;
    if (program.isExecutable !== true)
      context.note(`${program.code.filename} defines no map or main, so it runs as a program`);
    return submitRun(run, request, program.fallback, named);
  }
}

async function openCompleteWork(
  { context, interrupt, mode, output }: JobRun,
  { items, script }: Request,
  given: Program,
  named: NamedInput,
): Promise<Work> {
  const work = await interrupt.waitFor(openWork(context, items, given, named));
  try {
    const complete = mode.completeWork ? await interrupt.waitFor(mode.completeWork(work)) : work;
    const joblog = output.gnuOutput?.joblog;
    if (joblog?.isContinued !== true) return complete;
    const upload = await interrupt.waitFor(keepPipe(complete.upload, items));
    joblog.listCommands = () => listCommands({ program: { ...complete.program, shown: script }, upload }, items);
    return { ...complete, upload };
  } catch (thrown) {
    work.upload?.close?.();
    throw thrown;
  }
}

function createDraft(spec: SpecFields, program: Program, upload?: Upload): Draft {
  const isOpen = upload !== undefined && 'open' in upload.input;
  // An open job tolerates all failures by default. On the command line, they count as in every other job.
  const { tolerate = jobDefaults.tolerate } = spec;
  const input = upload && { input: upload.input, ...(isOpen && { tolerate }) };
  const parts = { list: upload?.list, input: isOpen ? undefined : upload?.parts, close: upload?.close };
  const all = { ...spec, ...input, ...(program.isExecutable === true && { requiresMap: true }) };
  return { spec: all, program, ...parts };
}
