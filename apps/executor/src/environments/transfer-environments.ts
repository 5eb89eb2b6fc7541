import { hostname } from 'node:os';
import type { Assignment, JobSpec, RemoteSettings, Variables } from '@das/contracts';
import { combineWithLogin, moveVariables } from '@das/remote-execution';
import type { WorkerWorkspace } from '@das/workers';
import { getTempFolder, getTransferRoot } from '../remote/transfer/transfer-folder.js';
import { TransferPart } from '../remote/transfer/transfer-part.js';
import type { Environments, JobEnvironment } from './environment.js';
import { createRefusal, refuseVariable } from './manifest-checker.js';
import { type OwnContext, createOwnEnvironment } from './own-environments.js';
import type { RemoteJobs } from './remote-jobs.js';

export interface TransferEnvironmentsContext extends OwnContext {
  readonly jobs: Pick<RemoteJobs, 'open'>;
  /** The variables of the login. Only an SSH host has them: the operator of any other node has not lent its account. */
  readonly login: Variables | undefined;
}

/** No worker of a mount has this revision, so the two kinds never take each other's parts. */
const revision = -1;

/** Runs commands remotely with the programs of this machine. It needs neither FUSE nor namespaces (ADR 138). */
export class TransferEnvironments implements Environments {
  constructor(private readonly context: TransferEnvironmentsContext) {}

  async open(spec: JobSpec, assignment: Assignment, signal: AbortSignal): Promise<JobEnvironment> {
    const { node, note, jobs, login } = this.context;
    if (login === undefined)
      throw createRefusal('only an SSH host can use its own programs', 'Name the machine with -S, or use --sandbox');
    const remotePart = new TransferPart({ spec, assignment, job: await jobs.open(spec), signal });
    const settings = await remotePart.readSettings();
    // Bash sets HOSTNAME itself, but other shells do not.
    const variables = combineWithLogin(settings, { HOSTNAME: hostname(), ...login });
    const lacking = settings.transfer?.requiredVariables?.find((name) => !variables[name]);
    if (lacking !== undefined) throw refuseVariable(lacking);
    await Promise.all([remotePart.announce(), note(spec.job, `programs-${node}`, formatNote(node))]);
    const own = await createOwnEnvironment(this.context, spec, { ...settings, variables });
    return {
      ...own,
      binding: { ...own.binding, revision },
      locateWorkspace: (workerFolder) => moveWorkspace(own.script.workspace!, settings, workerFolder),
      remotePart,
      recover: () => remotePart.recover(),
    };
  }
}

const formatNote = (node: string): string =>
  `${node} uses its own programs and their settings. Files that do not travel look missing there, also settings in your home; add them with --include. Files that a script writes to an absolute path stay there`;

function moveWorkspace(workspace: WorkerWorkspace, settings: RemoteSettings, workerFolder: string): WorkerWorkspace {
  const root = getTransferRoot(workerFolder);
  const folder = root + workspace.folder;
  const { HOME: loginHome = '' } = workspace.variables ?? {};
  const movesHome = settings.transfer?.movesHome === true;
  const moved = moveVariables(settings, { root, temp: getTempFolder(workerFolder), loginHome });
  // The host keeps its own caches, because a change of the submitter's home could not return.
  const cache = movesHome && { XDG_CACHE_HOME: `${loginHome}/.cache` };
  const home = movesHome && { HOME: root + settings.home };
  return {
    folder,
    codeFolder: workspace.codeFolder && root + workspace.codeFolder,
    variables: { ...cache, ...moved, ...workspace.variables, ...home, PWD: folder },
    isRemote: true,
    mayLackPrograms: true,
  };
}
