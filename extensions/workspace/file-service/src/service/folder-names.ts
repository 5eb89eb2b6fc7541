import { statfsSync } from 'node:fs';
import { join } from 'node:path';
import { type FileReply, type FileRequest, folderNamesMax } from '@das/contracts/file-protocol';
import { type PathRules, hasOwnZone, roles, stagedPrefix } from '@das/path-rules';
import { getName, getParent } from '@das/kernel';
import type { Inspector } from './inspector.js';
import { listNames } from './reader.js';
import { getCode } from './fallback.js';
import { type Walker, pathErrors, withWalker } from './walker.js';

type Reply = Extract<FileReply, { answer: 'names' }>;

/** An automounter and a FUSE daemon can find names that they do not list. The numbers are from statfs(2). */
const incompleteTypes: ReadonlySet<number> = new Set([0x01_87, 0x65_73_55_46]);
/** Stands for all missing names. */
const probeName = 'a name that no file has';
const unknown: Reply = { answer: 'names', names: [] };

/** Returns all names of a folder of software, so that a node can answer a search for a missing file itself. @throws file system errors. */
export function readFolderNames(
  inspector: Inspector,
  rules: PathRules,
  { path, factsMax }: Extract<FileRequest, { ask: 'names' }>,
): Reply {
  return withWalker((walker) => {
    const names = isSoftwareFolder(inspector, walker, path) ? tryListNames(walker, path) : undefined;
    if (names === undefined || names.length > folderNamesMax) return unknown;
    const facts =
      names.length <= factsMax ? names.map((name) => inspector.describe(walker, join(path, name))) : undefined;
    const { zone, error } = inspector.look(walker, join(path, probeName));
    const isKnown = error === 'ENOENT' && (zone === 'software' || zone === 'cache');
    const isUniform = isKnown && !hasRuledName(rules, path, names) && listsAllNames(walker, path, names);
    return { answer: 'names', names, facts, missing: isUniform ? zone : undefined };
  });
}

function isSoftwareFolder(inspector: Inspector, walker: Walker, path: string): boolean {
  const { zone, stats } = inspector.look(walker, path);
  if (stats?.isDirectory() !== true) return false;
  const isBytecode = zone === 'cache' && getName(path) === '__pycache__';
  return (isBytecode ? inspector.look(walker, getParent(path)).zone : zone) === 'software';
}

function tryListNames(walker: Walker, path: string): string[] | undefined {
  try {
    return listNames(walker, path).filter((name) => !name.startsWith(stagedPrefix));
  } catch (error) {
    if (!pathErrors.has(getCode(error))) throw error;
    return undefined;
  }
}

/** Returns whether a missing name of the folder has a role of its own. Stems and words do not apply to software. */
function hasRuledName(rules: PathRules, folder: string, names: readonly string[]): boolean {
  const isRuled = (place: string): boolean =>
    getParent(place) === folder && !hasOwnZone(place) && !names.includes(getName(place));
  return roles.some(
    (role) => !['stem', 'named', 'modules', 'fresh', 'work'].includes(role) && [...rules[role]].some(isRuled),
  );
}

/** A folder that ignores the case of letters finds a name that it does not list. */
function listsAllNames(walker: Walker, folder: string, names: readonly string[]): boolean {
  if (incompleteTypes.has(statfsSync(walker.enter(folder)).type)) return false;
  const name = names.find((one) => /[a-z]/i.test(one));
  if (name === undefined) return names.length === 0;
  const other = name.replace(/[a-z]/i, (letter) => (letter < 'a' ? letter.toLowerCase() : letter.toUpperCase()));
  return names.includes(other) || walker.find(join(folder, other)).stats === undefined;
}
