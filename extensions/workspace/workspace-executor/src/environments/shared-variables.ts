/* A host that shares the files of the submitter has its own TMPDIR and SLURM_*. If it lacks one, no item may take it for an empty text. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import type { Env } from '@das/platform';
import { type WorkspaceManifest, listMentionedVariables } from '@das/local-workspaces';
import type { WorkspaceSetup } from './workspace-setup.js';
import { refuseVariable } from './manifest-checker.js';

/** @throws NodeIncompatibleError if the command names a variable of Slurm that only the submitter has. */
export function checkSlurmVariables(manifest: WorkspaceManifest, env: Env): void {
  const lacking = listMentionedVariables(manifest).find((name) => name.startsWith('SLURM_') && !env[name]);
  if (lacking !== undefined) throw refuseVariable(lacking);
}

/**
 * Gives a job a TMPDIR if only its submitter has one. The submitter's folder may be on a disk that this host lacks. The folder of the
 * worker replaces it then, as in a sandbox.
 */
export function supplyTempFolder(base: WorkspaceSetup, { variables, folder }: WorkspaceManifest): WorkspaceSetup {
  const { ownEnvironment: own } = base.script;
  const { interpreter } = base.binding;
  const { TMPDIR } = variables;
  const given = interpreter?.variables ?? own?.variables;
  if (!TMPDIR || own === undefined || given?.['TMPDIR']) return base;
  const isShared = existsSync(resolve(folder, TMPDIR));
  if (interpreter !== undefined) {
    const supplied = { ...interpreter, variables: { ...given, TMPDIR }, lacksTempFolder: !isShared };
    return { ...base, binding: { ...base.binding, interpreter: supplied } };
  }
  return {
    ...base,
    hooks: {
      locateEnvironment: ({ place }) => ({
        ...own,
        variables: { ...own.variables, TMPDIR: isShared ? TMPDIR : place.folder },
      }),
    },
  };
}
