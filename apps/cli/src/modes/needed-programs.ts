/* Says which programs a machine needs for the command of a workspace job (ADR 30). */
import { findShellProgram } from '@das/platform/basics';
import { type WorkspaceManifest, listNamedPrograms } from '@das/local-workspaces';
import { findHostOnlyProgram, isOfShell } from '../input/run-line/first-word.js';

type Job = Pick<WorkspaceManifest, 'code' | 'shellText' | 'transfer' | 'folder' | 'variables'>;

/** The text that `das run` puts before a command: for `--workdir`, for `--nice`, and for a single run. */
const preludes = /^(?:mkdir -p -- .*? \|\| exit 255; |renice \S+ -p \$\$ > \/dev\/null; |: \{#\}; )*/s;

/** Returns the first program of a command with `--host-programs`, if this machine lacks it. */
export function findLackingProgram({ code, shellText = '', transfer, folder, variables }: Job): string | undefined {
  if (transfer?.when !== 'always') return undefined;
  const text = code.command?.run === 'words' ? code.command.words.join(' ') : shellText.replace(preludes, '');
  return findHostOnlyProgram(text, { cwd: folder, env: variables });
}

/** Returns the programs that the command names and this machine has, and the one that it expects from the hosts. */
export function listNeededPrograms(job: Job): string[] {
  const { folder: cwd, variables: env } = job;
  const lacking = findLackingProgram(job);
  const isProgram = (name: string): boolean =>
    !isOfShell(name, { cwd, env }) && findShellProgram(name, cwd, env['PATH']) !== undefined;
  return listNamedPrograms(job).filter((name) => name === lacking || isProgram(name));
}
