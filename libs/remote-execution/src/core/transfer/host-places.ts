/* Decides which words and variables keep their meaning on a host that uses its own programs (ADR 138). */
import type { RemoteSettings, Variables, Zone } from '@das/contracts';
import { toFunctionName } from '../named-variables.js';
import { getParent } from '../path-names.js';
import { findSystemFolder } from '../remote/zones.js';

/** The disk of the submitter. Both functions take a normalized path, and follow its links. */
export interface OwnDisk {
  exists(path: string): boolean;
  findZone(path: string): Zone;
}

const loopback = /(?<![\w.-])(localhost|127(\.\d+){3}|0\.0\.0\.0)(?![\w.-])|^::1$|\[::1\]/i;
/** These variables describe an account or its software, whatever their value is. */
const ofLogin = /^(PATH|HOME|USER|LOGNAME|SHELL|HOSTNAME|MAIL|TMPDIR|TE?MP|(OLD)?PWD|_|(LD|XDG)_\w+)$/;

/** Returns whether each kernel has its own entry at a path. People keep ordinary files in /dev/shm. */
export const isOfHost = (path: string): boolean => /^\/(proc|sys|dev(?!\/shm))(\/|$)/.test(path);

/** Returns whether a word names the machine on which it is used. */
export const namesLoopback = (text: string): boolean => loopback.test(text);

/** A missing name in the root folder does not count, because `/error/` is more often a regular expression. */
const isKnown = (path: string, disk: OwnDisk): boolean =>
  [path, getParent(path)].some((one) => one !== '/' && disk.exists(one));

/** Returns whether an absolute path means a place of the submitter. A project can lie in a system folder. */
export function isOwnPath(path: string, disk: OwnDisk): boolean {
  if (isOfHost(path) || !isKnown(path, disk)) return false;
  return findSystemFolder(path) === undefined || disk.findZone(path) === 'work';
}

/** Returns the variables that a host does not take as they are. `granted` are those of `--env`, and the command has the `named` ones. */
export function classifyVariables(
  variables: Variables,
  { granted, named }: { readonly granted: readonly string[]; readonly named: ReadonlySet<string> },
  disk: OwnDisk,
): NonNullable<RemoteSettings['transfer']> {
  const names = Object.keys(variables).filter((name) => !granted.includes(name) && toFunctionName(name) === undefined);
  const hasPath = (name: string): boolean =>
    variables[name]!.split(':').some((text) => /^\/[^/]/.test(text) && !isOfHost(text) && isKnown(text, disk));
  const isData = (path: string): boolean =>
    !/:|\/\.|^\/run\//.test(path) && isOwnPath(path, disk) && disk.findZone(path) !== 'software';
  const withPaths = names.filter((name) => !ofLogin.test(name) && !named.has(name) && hasPath(name));
  return {
    hostVariables: [...names.filter((name) => ofLogin.test(name)), ...withPaths],
    movedVariables: withPaths.filter((name) => isData(variables[name]!)),
  };
}

/** Returns the variables of a job on a host, without the moved ones. */
export function combineWithLogin({ variables, transfer }: RemoteSettings, login: Variables): Variables {
  const sent = Object.entries(variables).filter(([name]) => transfer?.hostVariables.includes(name) !== true);
  return { ...login, ...Object.fromEntries(sent) };
}

/** Points the variables with a path of data into the transfer folder `root`. Without its value, `rm -r $OUT/*` would ruin the host. */
export const moveVariables = ({ variables, transfer }: RemoteSettings, root: string): Variables =>
  Object.fromEntries(transfer?.movedVariables.map((name) => [name, `${root}${variables[name]}`]) ?? []);
