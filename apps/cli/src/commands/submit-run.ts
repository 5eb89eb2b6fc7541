import { ProblemError } from '@das/client';
import { type JobOptions, jobDefaults } from '@das/contracts';
import type { Work } from '../input/run-line/open-values.js';
import type { Upload } from '../input/input.js';
import { type Program, isCommand } from '../input/program.js';
import type { Draft } from '../modes/mode.js';
import { withHabits } from './open-habits.js';
import { openStandardInput } from './open-input.js';
import { type NamedInput, openWork } from './open-work.js';
import type { JobRun, Submitted } from './run-job.js';

/**
 * Submits a job with the fields of `spec`. Only the cluster can check which functions a script defines, so a second submission may be necessary. If the script needs
 * items, the second submission adds the piped input. If the script begins with `#!` and defines no functions, the second submission runs it
 * as a program.
 * @throws ProblemError, NoClusterError, UsageError.
 */
export async function submitRun(run: JobRun, spec: object, given: Program, named: NamedInput): Promise<Submitted> {
  const { context, interrupt } = run;
  const { program, upload } = await openCompleteWork(run, given, named);
  try {
    const sent = context.habits ? withHabits({ ...program, shown: context.options.script }, context.habits) : program;
    return { job: await run.submit(createDraft(spec, sent, upload)), upload };
  } catch (thrown) {
    const code = thrown instanceof ProblemError ? thrown.problem.code : undefined;
    interrupt.onRejected();
    if (code === 'INPUT_MISSING' && upload === undefined && !isCommand(program)) {
      const piped = await interrupt.waitFor(openStandardInput(context));
      if (piped !== undefined) return submitRun(run, spec, program, { upload: piped });
    }
    if (code !== 'SCRIPT_NO_FUNCTION' || program.fallback === undefined || upload?.close !== undefined) throw thrown;
    if (program.isExecutable !== true)
      context.note(`${program.code.filename} defines no map or main, so it runs as a program`);
    return submitRun(run, spec, program.fallback, named);
  }
}

async function openCompleteWork({ context, interrupt }: JobRun, given: Program, named: NamedInput): Promise<Work> {
  const { mode } = context;
  const work = await interrupt.waitFor(openWork(context, given, named));
  try {
    return mode.completeWork ? await interrupt.waitFor(mode.completeWork(work)) : work;
  } catch (thrown) {
    work.upload?.close?.();
    throw thrown;
  }
}

function createDraft(spec: object, program: Program, upload?: Upload): Draft {
  const isOpen = upload !== undefined && 'open' in upload.input;
  // An open job tolerates all failures by default. On the command line, they count as in every other job.
  const { tolerate = jobDefaults.tolerate } = spec as JobOptions;
  const input = upload && { input: upload.input, ...(isOpen && { tolerate }) };
  const parts = { list: upload?.list, input: isOpen ? undefined : upload?.parts, close: upload?.close };
  const all = { ...spec, ...input, ...(program.isExecutable === true && { requiresMap: true }) };
  return { spec: all, program, ...parts };
}
