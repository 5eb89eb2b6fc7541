/*
 * Decides which variables a host with its own programs gets (ADR 30). A variable for data is never unset there, because a line that
 * empties the folder `$OUT/` would then aim at the root folder of the host. Only `--host-programs` confines such a line (ADR 30).
 */
import { type Variables, surroundingVariables } from '@das/contracts';
import type { RemoteSettings } from '@das/contracts/file-protocol';
import { shellVariables, toFunctionName } from '@das/local-workspaces/core';
import { contains } from '@das/kernel';
import { searchPathVariables, findSystemFolder, temporaryFolders } from '@das/private-files/core';
import { type OwnDisk, isKnown, isOfHost } from './host-places.js';

/** These variables describe a login or its software, whatever their value is. People use names such as `TMP` or `LD_WINDOW` for data. */
const ofLogin = [
  /^(PATH|(JAVA_|PYTHON)?HOME|SHELL|HOSTNAME|(OLD)?PWD|_)$/,
  /^LD_(LIBRARY_PATH(_\d+)?|RUN_PATH|PRELOAD|AUDIT)$/,
  /^(CONDA_(DEFAULT_ENV|SHLVL|PROMPT_MODIFIER)|_CE_(M|CONDA))$/,
  /^XDG_((DATA|CONFIG)_DIRS|SESSION_\w+|SEAT(_PATH)?|VTNR|CURRENT_DESKTOP|MENU_PREFIX)$/,
];
/** A command that names one of these uses its value. Other programs only need the account and a temporary folder of their own machine. */
const ofAccount = /^(USER|LOGNAME|TMPDIR)$/;
/** A login sets these to a folder that other programs of the host use too, so an item must not take it for its own. */
const ofTempFolder = /^(TMPDIR|TMP|TEMP)$/;
/** Every login sets these. */
const ofEveryLogin = /^(PATH|HOME|SHELL|HOSTNAME|USER|LOGNAME)$/;
/** The folders in a home that programs use if these variables are unset (XDG Base Directory Specification). */
const usualFolders = new Map([
  ['XDG_CACHE_HOME', '.cache'],
  ['XDG_CONFIG_HOME', '.config'],
  ['XDG_DATA_HOME', '.local/share'],
  ['XDG_STATE_HOME', '.local/state'],
]);

/** How a job refers to its variables. */
export interface VariableUses {
  /** `--env` names these. */
  readonly granted: readonly string[];
  /** The project, if the job has one. */
  readonly project?: string | undefined;
  /** The command expands these. */
  readonly named: ReadonlySet<string>;
  /** The command contains these names, with or without `$`. */
  readonly mentioned: readonly string[];
}

/** The folders of one worker on a host. `root` is its transfer folder. */
export type WorkerFolders = Readonly<Record<'root' | 'temp' | 'loginHome', string>>;

/** Returns the variables that a host does not take as they are. */
export function classifyVariables(
  variables: Variables,
  { granted, project, named, mentioned }: VariableUses,
  disk: OwnDisk,
): Record<'hostVariables' | 'movedVariables' | 'requiredVariables', string[]> {
  // No host has the project at its own path, so even `--env` does not keep such a value.
  const isKept = (name: string): boolean =>
    granted.includes(name) && (isOfLogin(name) || project === undefined || !contains(project, variables[name]!));
  const names = Object.keys(variables).filter((name) => !isKept(name) && toFunctionName(name) === undefined);
  const listPaths = (name: string): string[] =>
    variables[name]!.split(':').filter((text) => /^\/[^/]/.test(text) && !isOfHost(text) && isKnown(text, disk));
  const isSoftware = (name: string, path: string): boolean =>
    isSetByTool(name, path, variables) && !findSystemFolder(path) && disk.findZone(path) === 'software';
  const unnamed = names.filter((name) => !isOfLogin(name) && !named.has(name));
  const replaced = unnamed.filter((name) => ofAccount.test(name) || listPaths(name).length > 0);
  const movedVariables = replaced.filter(
    (name) => name === 'TMPDIR' || listPaths(name).some((path) => !isSoftware(name, path)),
  );
  const hostVariables = [...names.filter(isOfLogin), ...replaced];
  const withheld = hostVariables.filter((name) => !movedVariables.includes(name) && !shellVariables.has(name));
  const requiredVariables = withheld.filter((name) => variables[name] !== '' && mentioned.includes(name));
  return { hostVariables, movedVariables, requiredVariables };
}

const isOfLogin = (name: string): boolean => ofLogin.some((pattern) => pattern.test(name));

/**
 * The programs of a host would fail if these variables led to a missing folder. Conda's packages set further ones, such as `PROJ_DATA`.
 * The path alone does not suffice, because a Makefile can empty `VENV=$PWD/venv` or `BIN=~/.local/bin`.
 */
const isSetByTool = (name: string, path: string, { CONDA_PREFIX }: Variables): boolean =>
  searchPathVariables.includes(name) ||
  /^(CONDA|MAMBA)_/.test(name) ||
  (Boolean(CONDA_PREFIX) && path.startsWith(`${CONDA_PREFIX}/`));

/** Returns the variables that a command may name, because each host that has accepted the job has a value for them. */
export function selectCertainVariables({ variables, transfer }: RemoteSettings): Variables {
  const { hostVariables = [], movedVariables = [], requiredVariables = [] } = transfer ?? {};
  const withheld = new Set(hostVariables.filter((name) => !ofEveryLogin.test(name) && variables[name] !== ''));
  for (const name of [...movedVariables, ...requiredVariables, ...shellVariables]) withheld.delete(name);
  return Object.fromEntries(Object.entries(variables).filter(([name]) => !withheld.has(name)));
}

/** Returns the variables of a job on a host, without those that lead to a folder of the worker. */
export function combineWithLogin({ variables, transfer, folder }: RemoteSettings, login: Variables): Variables {
  const sent = Object.entries(variables).filter(([name]) => transfer?.hostVariables.includes(name) !== true);
  // The login of a computing centre sets names such as `WORK`. A script that empties `WORK=$PWD/work` must not empty that folder.
  const isInProject = (name: string): boolean =>
    !searchPathVariables.includes(name) && contains(transfer?.project ?? folder, variables[name] ?? '');
  const isMoved = (name: string, value: string): boolean =>
    transfer?.movedVariables.includes(name) === true && (value === '' || ofTempFolder.test(name) || isInProject(name));
  // The time zone, the locale and `NODE_ENV` are the submitter's. An `LC_ALL` of the login would override the submitter's `LANG`.
  const own = Object.entries(login).filter(
    ([name, value]) => !isMoved(name, value) && !surroundingVariables.includes(name),
  );
  return Object.fromEntries([...own, ...sent]);
}

/** Returns the values that the variables with a path of data have unless the login of the host provides them. */
export function moveVariables(settings: RemoteSettings, folders: WorkerFolders): Variables {
  const moved = Object.keys(settings.variables).filter((name) => settings.transfer?.movedVariables.includes(name));
  return Object.fromEntries(moved.map((name) => [name, moveValue(name, settings, folders)]));
}

function moveValue(name: string, settings: RemoteSettings, { root, temp, loginHome }: WorkerFolders): string {
  const value = settings.variables[name]!;
  const isTemporary = [...temporaryFolders, settings.variables['TMPDIR']].some(
    (one) => value === one || value === `${one}/`,
  );
  // This folder must exist. Otherwise `mktemp` would fail, and leave the variable of a script empty.
  if (ofTempFolder.test(name) && isTemporary) return temp;
  const usual = usualFolders.get(name);
  const isUsual = usual !== undefined && value.replace(/\/$/, '') === `${settings.home}/${usual}`;
  // Such a value only repeats the default, so it follows HOME. A cache stays the host's, because its changes could not return.
  if (isUsual && (name === 'XDG_CACHE_HOME' || settings.transfer?.movesHome !== true)) return `${loginHome}/${usual}`;
  const move = (text: string): string => (isMovedPath(text, settings) ? root + text : text);
  return value.split(':').map(move).join(':');
}

/** The system folders are those of the host. But a project can lie in one, such as `/opt/app`. */
const isMovedPath = (text: string, { folder, transfer }: RemoteSettings): boolean =>
  text.startsWith('/') && (!findSystemFolder(text) || contains(transfer?.project ?? folder, text));

/**
 * Returns the paths in a transfer folder to which variables can lead, as the submitter has them. Each one that is a folder must exist there.
 * Otherwise `out=$(cd $OUT && pwd)` would leave `out` empty, and a line that empties `$out/` would empty the root folder of the host.
 */
export function listVariablePaths(settings: RemoteSettings): string[] {
  const { hostVariables = [], movedVariables = [] } = settings.transfer ?? {};
  return Object.entries(settings.variables).flatMap(([name, value]) => {
    if (movedVariables.includes(name)) return value.split(':').filter((text) => isMovedPath(text, settings));
    return hostVariables.includes(name) || value.startsWith('/') ? [] : [value];
  });
}
