import { type ClusterClient, ProblemError } from '@das/client';
import { type JobOptions, type JobView, jobDefaults } from '@das/contracts';
import type { Context } from '../context.js';
import type { Work } from '../input/run-line/open-values.js';
import type { Upload } from '../input/input.js';
import { type Program, isCommand } from '../input/program.js';
import type { JobMode } from '../modes/mode.js';
import type { OutputHabits } from '../output/items/output-habits.js';
import { withHabits } from './open-habits.js';
import { type InputOptions, openStandardInput } from './open-input.js';
import { type NamedInput, openWork } from './open-work.js';
import type { RunInterrupt } from './run-interrupt.js';

interface Run {
  readonly context: Context<InputOptions>;
  readonly mode: JobMode;
  readonly client: ClusterClient;
  readonly interrupt: RunInterrupt;
  /** The fields of the submission that the options specify. */
  readonly spec: object;
  readonly habits?: OutputHabits | undefined;
  /** Gets the input before it is submitted. */
  readonly onInput?: (upload: Upload | undefined) => void;
}

/**
 * Submits a job. Only the cluster can check which functions a script defines, so a second submission may be necessary. If the script needs
 * items, the second submission adds the piped input. If the script begins with `#!` and defines no functions, the second submission runs it
 * as a program.
 * @throws ProblemError, NoClusterError, UsageError.
 */
export async function submitRun(run: Run, given: Program, named: NamedInput): Promise<JobView> {
  const { context, interrupt } = run;
  const { program, upload } = await openCompleteWork(run, given, named);
  run.onInput?.(upload);
  try {
    return await submit(
      run,
      run.habits ? withHabits({ ...program, shown: context.options.script }, run.habits) : program,
      upload,
    );
  } catch (thrown) {
    const code = thrown instanceof ProblemError ? thrown.problem.code : undefined;
    interrupt.onRejected();
    if (code === 'INPUT_MISSING' && upload === undefined && !isCommand(program)) {
      const piped = await interrupt.waitFor(openStandardInput(context));
      if (piped !== undefined) return submitRun(run, program, { upload: piped });
    }
    if (code !== 'SCRIPT_NO_FUNCTION' || program.fallback === undefined || upload?.close !== undefined) throw thrown;
    if (program.isExecutable !== true)
      context.note(`${program.code.filename} defines no map or main, so it runs as a program`);
    return submitRun(run, program.fallback, named);
  }
}

async function openCompleteWork({ context, mode, interrupt }: Run, given: Program, named: NamedInput): Promise<Work> {
  const work = await interrupt.waitFor(openWork(context, given, named));
  try {
    return mode.completeWork ? await interrupt.waitFor(mode.completeWork(work)) : work;
  } catch (thrown) {
    work.upload?.close?.();
    throw thrown;
  }
}

function submit({ mode, client, interrupt, spec }: Run, program: Program, upload?: Upload): Promise<JobView> {
  const isOpen = upload !== undefined && 'open' in upload.input;
  // An open job tolerates all failures by default. On the command line, they count as in every other job.
  const { tolerate = jobDefaults.tolerate } = spec as JobOptions;
  const input = upload && { input: upload.input, ...(isOpen && { tolerate }) };
  const parts = { list: upload?.list, input: isOpen ? undefined : upload?.parts, close: upload?.close };
  const all = { ...spec, ...input, ...(program.isExecutable === true && { requiresMap: true }) };
  return interrupt.waitFor(mode.submit(client, { spec: all, program, ...parts }, interrupt));
}
