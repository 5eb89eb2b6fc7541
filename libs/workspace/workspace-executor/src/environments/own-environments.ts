import { type JobSpec, type ProcessLimits, type Variables, hasTrait } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { Env } from '@das/platform';
import { selectWorkerOptions } from '@das/platform/basics';
import { type NodeLimits, createThreadEnvironment, pythonHashSeed } from '@das/sandbox';
import {
  type WorkspaceManifest,
  combineVariables,
  fitProcessLimits,
  listLowerLimits,
  readProcessSettings,
} from '@das/local-workspaces';
import { type ExecutorHost, SecretMask, nameMaskedVariables, noMask } from '@das/environments';
import type { WorkspaceSetup } from './workspace-setup.js';

export interface OwnContext {
  readonly node: NodeId;
  readonly limits: NodeLimits;
  readonly note: ExecutorHost['note'];
}

/** The environment of a submitter, from the workspace manifest or from the file service. */
export interface OwnSettings extends Pick<
  WorkspaceManifest,
  'folder' | 'codeFolder' | 'interpreter' | 'interpreterFlags' | 'modulePath' | 'umask' | 'limits' | 'variables'
> {
  /** The names of the variables whose values are masked in logs. */
  readonly secrets: readonly string[];
  /** The variables of the node, if it is another host. */
  readonly otherHost?: Env | undefined;
}

/** The attributes that each worker inherits from this node. */
export const nodeSettings = readProcessSettings();

/** Returns the variables of a worker. A command has no interpreter. */
export const createVariables = ({ variables, interpreter, otherHost }: OwnSettings, cpus = 1): Variables =>
  combineVariables({
    submitted: variables,
    defaults: { ...createThreadEnvironment(cpus), ...(interpreter !== undefined && pythonHashSeed) },
    otherHost,
  });

/** Returns how a worker gets the folder, variables and limits of its submitter. */
export async function createOwnEnvironment(
  context: OwnContext,
  spec: JobSpec,
  settings: OwnSettings,
): Promise<WorkspaceSetup> {
  const { folder, codeFolder, modulePath, umask, interpreter: path } = settings;
  // A job that an item submits names these two, so that the item lends its slot.
  const variables: Record<string, string> = {
    ...createVariables(settings, spec.options.cpus),
    DAS_JOB: spec.job,
    DAS_NODE: context.node,
    ...(spec.command === undefined && nameMaskedVariables(settings.secrets)),
  };
  const options = hasTrait(spec.language, 'runsInNode') ? variables['NODE_OPTIONS'] : undefined;
  if (options !== undefined) variables['NODE_OPTIONS'] = selectWorkerOptions(options);
  const interpreter = path === undefined ? undefined : { path, flags: settings.interpreterFlags, folder, variables };
  const lowerLimits = listLowerLimits(settings.limits, nodeSettings.limits);
  if (lowerLimits.length > 0) await noteLowered(context, spec, lowerLimits.join(', '));
  const secrets = settings.secrets.flatMap((name) => variables[name] ?? []);
  return {
    binding: { isWorkspaceJob: true, interpreter },
    script: { umask, workspace: { folder, codeFolder, modulePath, ...(interpreter === undefined && { variables }) } },
    processLimits: fitProcessLimits({ ...settings.limits, ...limitFiles(spec, context.limits) }, nodeSettings.limits),
    lowerLimits,
    mask: secrets.length === 0 ? noMask : new SecretMask(secrets),
  };
}

/** The default of the node is the size of its own disk, which says nothing about the disks of the submitter. */
function limitFiles({ options }: JobSpec, { fileBytes, total }: NodeLimits): ProcessLimits {
  const bytes = options.limits?.fileBytes ?? (fileBytes < total.diskBytes ? fileBytes : undefined);
  return bytes === undefined ? {} : { FSIZE: [bytes, bytes] };
}

/** Callers wait for the note, because a short job could otherwise end before its client has read it. */
function noteLowered({ node, note }: OwnContext, { job }: JobSpec, names: string) {
  return note(
    job,
    `limits-${node}`,
    `${node} has lower limits than your shell (${names}); restart it with higher ones`,
  );
}
