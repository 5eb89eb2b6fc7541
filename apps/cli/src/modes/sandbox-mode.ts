import type { ClusterClient } from '@das/api-client';
import {
  type JobOptions,
  type JobView,
  Fault,
  api,
  checkPermittedLimits,
  describeSurroundings,
  limits,
  surroundingVariables,
} from '@das/contracts';
import { formatBytes, formatCount } from '@das/kernel';
import { createId, readTimeZone } from '@das/platform/basics';
import { ManifestFolder } from '@das/local-workspaces';
import { tidyOpenJobs } from '@das/workspace-client';
import type { InputPart } from '../client/multipart.js';
import type { Submission } from '../client/send-submission.js';
import { submitJob } from '../client/submit.js';
import { toTraceHeaders } from '../core/trace-headers.js';
import type { Context } from '../context.js';
import { toCliError } from '../core/cli-errors.js';
import { UsageError } from '../core/parse.js';
import { createCodeParts } from '../input/send-code.js';
import { JobFiles } from '../input/file-items.js';
import { type FileList, checkSentList } from '../input/list-files.js';
import { type Program, isCommand, resolveProgram } from '../input/program.js';
import { withItemFiles } from '../input/run-line/item-files.js';
import type { Work } from '../input/run-line/open-values.js';
import type { ModePlan } from '../plan/mode.js';
import type { ProgramPlan } from '../plan/program.js';
import type { ProcessIo } from '../process-io.js';
import { type Draft, type JobMode, type OldCommand, toFileInput } from './mode.js';

/** Sends all that a job needs to the cluster, so that any node can run it without this machine. */
export class SandboxMode implements JobMode {
  readonly isWorkspaceJob = false;
  readonly headers = {};
  #housework: Promise<unknown> = Promise.resolve();

  constructor(
    private readonly context: Pick<Context, 'io' | 'note' | 'routine'>,
    private readonly plan: ModePlan,
  ) {}

  async resolveProgram(words: readonly string[], plan: ProgramPlan): Promise<Program> {
    const program = await resolveProgram(words, plan, this.context.io);
    for (const remark of program.code.remarks ?? []) this.context.note(remark);
    return program;
  }

  completeWork(work: Work): Promise<Work> {
    return withItemFiles({ ...this.context, options: this.plan }, work);
  }

  recallCommand(stored: OldCommand | undefined): OldCommand | undefined {
    return stored;
  }

  async submit(
    client: ClusterClient,
    { spec, program, list, joblog: _, ...parts }: Draft,
    submission: Submission,
  ): Promise<JobView> {
    const { io, note } = this.context;
    const { signal } = submission;
    // The standard error of `das exec` belongs to its command, and a resubmission has the variables of the old job.
    if (parts.retryOf === undefined && 'origin' in spec && program !== undefined && isCommand(program))
      listVariableNotes(new TextDecoder().decode(program.code.bytes), spec['env'] ?? {}, io.env).forEach((message) =>
        note(message),
      );
    if (list !== undefined) await checkSentList(list, io);
    if ((program?.code.bundle ?? list) !== undefined) await checkCapacity(client, spec, signal);
    const sent = program && (await createCodeParts(client, program.code, signal));
    const input = list === undefined ? parts.input : await this.#sendFiles(client, list, spec, signal);
    const headers = toTraceHeaders(io.env['TRACEPARENT'], note);
    // A retry keeps those of its job, so that all results fit together.
    const own = parts.retryOf === undefined && describeSurroundings({ ...io.env, TZ: readTimeZone(io.env) });
    const all = {
      ...parts,
      spec: { ...own, ...spec, ...program?.spec, ...sent?.spec },
      code: sent?.code,
      input,
      headers,
    };
    const job = await submitJob(client, all, `das-${createId()}`, submission);
    // The job runs already, so an error must not end the command. The next command continues this work.
    this.#housework = Promise.allSettled([tidyOpenJobs(client, new ManifestFolder(io.env))]);
    if (job.reused !== undefined)
      this.context.routine.note(
        `resumed ${job.reused.items} of ${formatCount(job.items.total, 'item')} from job ${job.reused.of}`,
      );
    return job;
  }

  async leave(): Promise<void> {
    await this.#housework;
  }

  async #sendFiles(client: ClusterClient, list: FileList, spec: JobOptions, signal: AbortSignal): Promise<InputPart[]> {
    const items = new JobFiles(list.files, list.option);
    const { files, bytes } = await items.send(client, signal, spec.sample);
    // The upload of a few small files takes no time that needs an explanation.
    if (bytes > limits.packedFileBytesMax)
      this.context.routine.note(`sent ${formatCount(files, 'file')} (${formatBytes(bytes)})`);
    return toFileInput(list, () => items.readLines());
  }
}

/**
 * Refuses a job that fits no node, before its files are sent. The cluster does the same check after the upload.
 * @throws UsageError, ProblemError, NoClusterError.
 */
async function checkCapacity(client: ClusterClient, options: JobOptions, signal: AbortSignal): Promise<void> {
  const { limits, cpus, gpus } = options;
  if ((limits ?? cpus ?? gpus) === undefined) return;
  const { nodes } = await client.call(api.listNodes, {}, { signal });
  try {
    checkPermittedLimits(options, nodes);
  } catch (thrown) {
    if (!(thrown instanceof Fault)) throw thrown;
    const { field } = toCliError({ detail: thrown.message, field: thrown.details.field });
    throw new UsageError(thrown.message, { field, hint: thrown.hint });
  }
}

/** Variables that a worker or its shell sets, or that describe only the user's session. */
const ownVariable =
  /^(DAS_\w+|\w+_THREADS|GOMAXPROCS|LOKY_MAX_CPU_COUNT|CUDA_VISIBLE_DEVICES|TRACEPARENT|PATH|HOME|TMPDIR|(OLD)?PWD|SHELL|SHLVL|HOSTNAME|_)$/;

/** Returns a note if a command reads variables of the user's shell that the job does not get. A shell treats them as empty. */
function listVariableNotes(text: string, passed: object, env: ProcessIo['env']): string[] {
  const used = new Set([...text.matchAll(/(?<!\\)\$\{?([A-Za-z_]\w*)/g)].map(([, name = '']) => name));
  const isAssigned = (name: string): boolean => new RegExp(`\\b(${name}=|(for|read) ${name}\\b)`).test(text);
  for (const name of surroundingVariables) used.delete(name);
  const names = [...used].filter(
    (name) => Object.hasOwn(env, name) && !Object.hasOwn(passed, name) && !ownVariable.test(name) && !isAssigned(name),
  );
  const options = names.map((name) => `--env ${name}`).join(' ');
  return names.length === 0
    ? []
    : [
        `the command uses $${names.join(', $')}, but jobs do not get the variables of your shell; unless the nodes set them, add ${options}`,
      ];
}
