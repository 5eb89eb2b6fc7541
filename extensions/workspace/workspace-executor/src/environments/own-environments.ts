import { type JobSpec, type ProcessLimits, type Variables, hasTrait } from '@das/contracts';
import type { NodeId } from '@das/kernel';
import type { Env } from '@das/platform';
import { hasTimeZone, readTimeZone, selectWorkerOptions } from '@das/platform/basics';
import { type NodeLimits, createThreadEnvironment, pythonHashSeed } from '@das/sandbox';
import {
  type WorkspaceManifest,
  combineVariables,
  fitProcessLimits,
  listLowerLimits,
  readProcessSettings,
} from '@das/local-workspaces';
import { type ExecutorHost, SecretMask, listMaskedNames, nameMaskedVariables, noMask } from '@das/environments';
import { createRefusal } from './manifest-checker.js';
import type { WorkspaceSetup } from './workspace-setup.js';

export interface OwnContext {
  readonly node: NodeId;
  readonly limits: NodeLimits;
  readonly note: ExecutorHost['note'];
}

/** The environment of a submitter, from the workspace manifest or from the file service. */
export interface OwnSettings extends Pick<
  WorkspaceManifest,
  | 'folder'
  | 'codeFolder'
  | 'codeAt'
  | 'interpreter'
  | 'interpreterFlags'
  | 'modulePath'
  | 'umask'
  | 'limits'
  | 'variables'
  | 'timeZone'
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
  const { folder, codeFolder, codeAt, modulePath, umask, interpreter: path } = settings;
  const masked = listMaskedNames(settings.variables, settings.secrets);
  // A job that an item submits names these two, so that the item lends its slot.
  const variables: Record<string, string> = {
    ...createVariables(settings, spec.options.cpus),
    ...keepTimeZone(settings),
    DAS_JOB: spec.job,
    DAS_NODE: context.node,
    ...(spec.command === undefined && nameMaskedVariables(masked)),
  };
  const options = hasTrait(spec.language, 'runsInNode') ? variables['NODE_OPTIONS'] : undefined;
  if (options !== undefined) variables['NODE_OPTIONS'] = selectWorkerOptions(options);
  const interpreter = path === undefined ? undefined : { path, flags: settings.interpreterFlags, folder, variables };
  const lowerLimits = listLowerLimits(settings.limits, nodeSettings.limits);
  if (lowerLimits.length > 0) await noteLowered(context, spec, lowerLimits.join(', '));
  const secrets = masked.flatMap((name) => variables[name] ?? []);
  return {
    binding: { isUnsandboxed: true, interpreter },
    script: {
      umask,
      ownEnvironment: { folder, codeFolder, codeAt, modulePath, ...(interpreter === undefined && { variables }) },
    },
    processLimits: fitProcessLimits({ ...settings.limits, ...limitFiles(spec, context.limits) }, nodeSettings.limits),
    lowerLimits,
    mask: secrets.length === 0 ? noMask : new SecretMask(secrets),
  };
}

/** The submitter's zone can come from a file of its machine. */
const keepTimeZone = ({ timeZone, variables }: OwnSettings): Variables =>
  timeZone === undefined || timeZone === readTimeZone(variables) ? {} : { TZ: timeZone };

/** For a host that uses its own system files. @throws NodeIncompatibleError if it would take the submitter's time zone for UTC. */
export function checkTimeZone({ timeZone }: Pick<OwnSettings, 'timeZone'>): void {
  if (timeZone === undefined || hasTimeZone(timeZone)) return;
  throw createRefusal(`it lacks your time zone ${timeZone}`, 'To use this node, install the package tzdata there');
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
