import { resolve } from 'node:path';
import process from 'node:process';
import type { ClusterClient } from '@das/api-client';
import { type JobView, api, getMode } from '@das/contracts';
import { type ClusterAccount, ManifestFolder } from '@das/local-workspaces';
import { withWaitNotes } from '../client/wait-notes.js';
import type { Context } from '../context.js';
import { UsageError } from '../core/parse.js';
import { isArchive, isFolder } from '../input/code.js';
import type { ModePlan } from '../plan/mode.js';
import type { ProgramPlan } from '../plan/program.js';
import type { ManifestSource } from './create-manifest.js';
import { WorkspaceMode } from './workspace-mode.js';
import { resolveLocalProgram } from './local-program.js';
import type { JobMode } from './mode.js';
import { SandboxMode } from './sandbox-mode.js';

/**
 * Returns whether a job is a sandbox job, whatever the policy of the cluster is. `script` is undefined for a command.
 * @throws UsageError if the user has asked for the opposite.
 */
export function needsSandbox(plan: ModePlan, script?: string): boolean {
  const reasons = {
    [`a job from ${process.platform}`]: process.platform !== 'linux',
    'an archive': script !== undefined && isArchive(script),
    'a command with --each': plan.each === true,
  };
  const [reason] = Object.entries(reasons).find(([, applies]) => applies) ?? [];
  if (reason === undefined || plan.sandbox !== false) return reason !== undefined || plan.sandbox === true;
  throw new UsageError(`${reason} always runs in a sandbox`, { field: '--no-sandbox', hint: 'omit it' });
}

/** Finds mistakes in the arguments before the cluster is asked for its policy, because that request can start a cluster. @throws UsageError. */
export async function checkProgram(
  io: Context['io'],
  plan: ModePlan,
  words: readonly string[],
  program: ProgramPlan,
): Promise<void> {
  const { script } = program;
  if (needsSandbox(plan, script) || (script !== undefined && (await isFolder(resolve(io.cwd, script))))) return;
  await resolveLocalProgram(words, program, io);
}

/** Returns the mode of a new job. Asks the cluster, unless the job is a sandbox job anyway. @throws UsageError, and the errors of requests. */
export async function chooseMode(context: Context, plan: ModePlan, script?: string): Promise<JobMode> {
  if (needsSandbox(plan, script)) return createSandboxMode(context, plan);
  const defaults = await readDefaults(await context.createClient());
  if (plan.sandbox ?? defaults.sandbox) return createSandboxMode(context, plan, 'add --no-sandbox');
  return createWorkspaceMode(context, plan, defaults);
}

/** Returns the mode of a resubmission, which is the mode of the old job. @throws UsageError if this user cannot retry the job here. */
export async function inheritMode(
  context: Context,
  plan: ModePlan,
  client: ClusterClient,
  job: JobView,
): Promise<JobMode> {
  const { io } = context;
  const isSandbox = getMode(job) === 'sandbox';
  if ((plan.sandbox ?? isSandbox) !== isSandbox || (!isSandbox && needsSandbox(plan)))
    throw new UsageError(
      `job ${job.id} ran ${isSandbox ? 'in a sandbox' : 'without a sandbox'}, and so must its retry`,
      {
        field: isSandbox ? '--no-sandbox' : '--sandbox',
        hint: 'to change this, submit a new job with das run',
      },
    );
  if (job.workspace === undefined) return createSandboxMode(context, plan);
  const earlier = await new ManifestFolder(io.env).readLocalRecord(job.workspace);
  if (earlier === undefined || (earlier.job ?? job.id) !== job.id)
    throw new UsageError(`job ${job.id} is a workspace job, but it was not submitted from this account and home`, {
      hint: `run das retry ${job.id} where the job was submitted, or submit a new job with das run`,
    });
  if (earlier.folder !== io.cwd) context.note(`the retry runs in ${earlier.folder}, as the old job did`);
  return createWorkspaceMode(context, plan, await readDefaults(client), { ...earlier, id: job.workspace }, job);
}

/** @throws UsageError for `--host-programs`. */
function createSandboxMode(
  context: Context,
  plan: ModePlan,
  hint = 'omit it, because a sandbox has the programs of its node anyway',
): JobMode {
  if (plan.transfer?.when === 'always')
    throw new UsageError('--host-programs does not apply to a job in a sandbox', { field: '--host-programs', hint });
  if (plan.transfer !== undefined)
    context.note('the transfer options have no effect in a sandbox; use --files, --include and --output-dir');
  return new SandboxMode(context, plan);
}

const readDefaults = (client: ClusterClient) => withWaitNotes({ client }, client.call(api.getJobDefaults, {}));

const createWorkspaceMode = (
  { io, options, note }: Context,
  plan: ModePlan,
  { cluster, database, user }: ClusterAccount,
  earlier?: ManifestSource['earlier'],
  earlierChoice?: ManifestSource['earlierChoice'],
): JobMode =>
  new WorkspaceMode(
    {
      io,
      cluster,
      database,
      user,
      include: plan.include ?? [],
      transfer: plan.transfer,
      isDetached: plan.detach,
      acceptsChanges: plan.yes,
      acceptsDoubts: plan.inDoubt,
      earlier,
      earlierChoice,
    },
    options,
    note,
  );
