import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Env } from '../config.js';
import { findProgram } from './find-program.js';
import { getUserFolder } from './private-places.js';
import {
  type Program,
  type System,
  condaPrefix,
  formatInstallCommand,
  formatPostgresCommand,
  installers,
} from './programs.js';

const releaseFile = '/etc/os-release';

/** Returns the shell command that installs the programs on this machine. Where the command needs a missing tool, a comment says so. */
export function suggestInstall(missing: readonly Program[], env: Env = process.env): string {
  const system = readSystem(env);
  return noteMissingTool(formatInstallCommand(missing, system), system);
}

/** Like {@link suggestInstall}, for one major version of Postgres. */
export function suggestPostgresInstall(version: number, env: Env = process.env): string {
  const system = readSystem(env);
  return noteMissingTool(formatPostgresCommand(version, system), system);
}

function noteMissingTool(command: string, system: System): string {
  const lacksTool = command.startsWith('micromamba') && !system.installers.includes('micromamba');
  return lacksTool ? `${command}  # install micromamba first: https://mamba.readthedocs.io` : command;
}

const readSystem = (env: Env): System => ({
  release: existsSync(releaseFile) ? readFileSync(releaseFile, 'utf8') : '',
  isRoot: process.getuid?.() === 0,
  installers: installers.filter((name) => findProgram(name, env['PATH'] ?? '', []) !== undefined),
  hasCondaPrefix: existsSync(join(getUserFolder(env), condaPrefix, 'conda-meta')),
});
