/* Decides which words and variables keep their meaning on a host that uses its own programs (ADR 138). */
import type { RemoteSettings, Variables, Zone } from '@das/contracts';
import { toFunctionName } from '../named-variables.js';
import { listAncestors } from '../path-names.js';
import { findSystemFolder } from '../remote/zones.js';

/** The disk of the submitter. All functions follow links. */
export interface OwnDisk {
  exists(path: string): boolean;
  isWritable(path: string): boolean;
  findZone(path: string): Zone;
}

const loopback = /(?<![\w.-])(localhost|127(\.\d+){3}|0\.0\.0\.0)(?![\w.-])|^::1$|\[::1\]/i;
/** These variables describe an account or its software, whatever their value is. */
const ofLogin = /^(PATH|(JAVA_|PYTHON)?HOME|SHELL|HOSTNAME|MAIL|TMPDIR|TE?MP|(OLD)?PWD|_|(LD|XDG)_\w+)$/;
/** A command that names one of these builds a text from it. Other programs look the account up. */
const ofAccount = /^(USER|LOGNAME)$/;

/** Returns whether each kernel has its own entry at a path. People keep ordinary files in /dev/shm. */
export const isOfHost = (path: string): boolean => /^\/(proc|sys|dev(?!\/shm))(\/|$)/.test(path);

/** Returns whether a word names the machine on which it is used. */
export const namesLoopback = (text: string): boolean => loopback.test(text);

/**
 * Returns whether a path or its parent exists, or `mkdir -p` could create it. The root folder does not count, because `/error/` is more
 * often a regular expression.
 */
function isKnown(path: string, disk: OwnDisk): boolean {
  const ancestors = listAncestors(path).slice(0, -1);
  const at = ancestors.findIndex((one) => disk.exists(one));
  return at >= 0 && (at <= 1 || disk.isWritable(ancestors[at]!));
}

/** Returns whether an absolute path means a place of the submitter. A project can lie in a system folder. */
export function isOwnPath(path: string, disk: OwnDisk): boolean {
  if (isOfHost(path) || !isKnown(path, disk)) return false;
  return findSystemFolder(path) === undefined || disk.findZone(path) === 'work';
}

/** Returns the variables that a host does not take as they are. `--env` names the `granted` ones, and the command the `named` ones. */
export function classifyVariables(
  variables: Variables,
  { granted, named }: { readonly granted: readonly string[]; readonly named: ReadonlySet<string> },
  disk: OwnDisk,
): Record<'hostVariables' | 'movedVariables', string[]> {
  const names = Object.keys(variables).filter((name) => !granted.includes(name) && toFunctionName(name) === undefined);
  const listPaths = (name: string): string[] =>
    variables[name]!.split(':').filter((text) => /^\/[^/]/.test(text) && !isOfHost(text) && isKnown(text, disk));
  const isInEnvironment = (path: string): boolean => !findSystemFolder(path) && disk.findZone(path) === 'software';
  const unnamed = names.filter((name) => !ofLogin.test(name) && !named.has(name));
  const withPaths = unnamed.filter((name) => listPaths(name).length > 0);
  return {
    hostVariables: [
      ...names.filter((name) => ofLogin.test(name)),
      ...unnamed.filter((name) => ofAccount.test(name)),
      ...withPaths,
    ],
    movedVariables: withPaths.filter((name) => !listPaths(name).every(isInEnvironment)),
  };
}

/** Returns the variables of a job on a host, without the moved ones. */
export function combineWithLogin({ variables, transfer }: RemoteSettings, login: Variables): Variables {
  const sent = Object.entries(variables).filter(([name]) => transfer?.hostVariables.includes(name) !== true);
  return { ...login, ...Object.fromEntries(sent) };
}

/** Points the variables with a path of data into the transfer folder `root`. Without its value, `rm -r $OUT/*` would ruin the host. */
export function moveVariables({ variables, transfer }: RemoteSettings, root: string): Variables {
  const move = (text: string): string => (text.startsWith('/') && !findSystemFolder(text) ? root + text : text);
  const moved = Object.entries(variables).filter(([name]) => transfer?.movedVariables.includes(name));
  return Object.fromEntries(moved.map(([name, value]) => [name, value.split(':').map(move).join(':')]));
}
