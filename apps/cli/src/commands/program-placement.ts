/*
 * A program copies its environment files into its variables, and the variables do not show their source afterwards. So the job of
 * such a program stays on this machine, until its options say what other machines may get (ADR 29).
 */
import { relative } from 'node:path';
import { api } from '@das/contracts';
import { UsageError } from '@das/kernel';
import { getUserFolder } from '@das/platform/basics';
import type { ProgramFacts, WorkspaceManifest } from '@das/local-workspaces';
import { listNearEnvironmentFiles, searchEnvironmentFiles, searchedNamesMax, resolveLinks } from '@das/private-files';
import { readProject } from '@das/path-rules';
import type { CliClient } from '../client/cli-client.js';

/** The state of a program at its submission. */
export type ProgramJob = Pick<WorkspaceManifest, 'folder' | 'variables' | 'grants'>;

/** The names of the only nodes that may run a job, or null for all nodes. The program shows `note` as a warning. */
export interface ProgramPlacement {
  readonly nodes: readonly string[] | null;
  readonly note?: string;
}

/** The reason for which the variables of a program must stay on this machine, and the remedy. */
export interface Privacy {
  readonly reason: string;
  readonly hint: string;
}

/** Both clients have these options, and write a list in the same way. */
const envHint =
  "name the environment variables that the code needs in the option env, such as ['NAME'], or [] for none";
/** Maximum number of files that a message names. */
const shownFilesMax = 10;

/** Finds out whether the variables of a program are private. */
export class PrivacyCheck {
  /** A file that appears later cannot be the source of variables that have not changed, so the last result stays valid. */
  #last: { readonly key: string; readonly privacy: Privacy | undefined } | undefined;

  constructor(private readonly namesMax = searchedNamesMax) {}

  /** `savedIncludes`: the paths that the user permits for all jobs. @throws file system errors. */
  check(job: ProgramJob, program: ProgramFacts, savedIncludes: readonly string[]): Privacy | undefined {
    if (job.grants.hasOnlyNamedVariables === true) return undefined;
    const included = [...job.grants.include, ...savedIncludes].map((path) => resolveLinks(path.replace(/:rw$/, '')));
    const key = JSON.stringify([job.folder, job.variables, program.folder, program.environmentFiles, included]);
    if (this.#last?.key !== key) this.#last = { key, privacy: this.#search(job, program, new Set(included)) };
    return this.#last.privacy;
  }

  #search(job: ProgramJob, program: ProgramFacts, included: ReadonlySet<string>): Privacy | undefined {
    const workFolder = resolveLinks(job.folder);
    const found = [program.environmentFiles];
    let unsearched: string | undefined;
    const searched = new Set<string>();
    for (const folder of [workFolder, resolveLinks(program.folder ?? workFolder)]) {
      const project = readProject({ folder, variables: job.variables });
      found.push(listNearEnvironmentFiles(folder, resolveLinks(getUserFolder(job.variables))));
      if (project === undefined || searched.has(project)) continue;
      searched.add(project);
      const files = searchEnvironmentFiles(project, this.namesMax);
      if (files === undefined) unsearched = project;
      else found.push(files);
    }
    const files = [...new Set(found.flat())].filter((file) => !included.has(resolveLinks(file)));
    if (files.length > 0) return explainFiles(files.map((file) => relative(workFolder, file)));
    if (unsearched === undefined) return undefined;
    return { reason: `${unsearched} has too many files to be searched for environment files`, hint: envHint };
  }
}

function explainFiles(files: readonly string[]): Privacy {
  const shown = files.slice(0, shownFilesMax);
  const reason = `this program can have environment variables from ${shown.join(', ')}`;
  if (files.length > shown.length) return { reason: `${reason} and further files`, hint: envHint };
  const list = shown.map((file) => `'${file}'`).join(', ');
  return { reason, hint: `${envHint}. To share all variables and these files, add [${list}] to the option include` };
}

/**
 * Returns the placement of a job with private variables. `ownNodes` are the user's nodes on this machine.
 * @throws UsageError if none of them may run the job; the errors of the client.
 */
export async function placeLocally(
  { reason, hint }: Privacy,
  { nodeNames = [], hosts = {} }: ProgramFacts,
  ownNodes: readonly string[],
  client: Pick<CliClient, 'call'>,
): Promise<ProgramPlacement> {
  const { nodes } = await client.call(api.listNodes, {});
  const allowed = ownNodes.filter((name) => nodeNames.length === 0 || nodeNames.includes(name));
  // A node that is down is not listed, and the job waits for it.
  const hasSlot = (name: string): boolean => (hosts[name] ?? nodes.find((node) => node.name === name)?.slots) !== 0;
  if (!allowed.some(hasSlot))
    throw new UsageError(`${reason}, so its job must stay on this machine, which has no slot for it`, { hint });
  const hasOthers = nodes.some(({ name }) => !ownNodes.includes(name));
  return { nodes: allowed, ...(hasOthers && { note: `other machines do not help, because ${reason}; ${hint}` }) };
}
