/* Finds the places of a job on this machine, for the table of paths (ADR 105). All functions throw file system errors. */
import { readFileSync } from 'node:fs';
import { dirname, isAbsolute, join, parse, resolve } from 'node:path';
import { findPlaceholders } from '@das/contracts';
import { getUserFolder } from '@das/platform/basics';
import { listPathTexts, splitShellWords } from '../core/command-words.js';
import { type Role, findSystemFolder, sharedInHome, temporaryFolders } from '../core/copies/zones.js';
import { contains } from '../core/path-names.js';
import type { Proof } from '../core/proof.js';
import { findCredentials } from './find-credentials.js';
import { findEnvironments } from './find-environments.js';
import { readProject } from './find-software.js';
import { tryRead } from './try-read.js';
import { readUser } from './read-place.js';
import { type LinkResolver, resolveLinks } from './resolve-links.js';

/** Some places of a job, by their roles. */
export type Places = Partial<Record<Role, readonly string[]>>;

/** Only `--include` grants a home, a folder above it, or a folder that all programs share. */
function createNarrowTest(homes: readonly string[]): (path: string) => boolean {
  const inHomes = homes.flatMap((home) => sharedInHome.map((name) => join(home, name)));
  const shared = new Set([...temporaryFolders, '/usr/local', '/var', ...inHomes].map(resolveLinks));
  return (path) => !shared.has(path) && findSystemFolder(path) !== path && !homes.some((home) => contains(path, home));
}

/** Returns the places that do not depend on items. `ownHome` belongs to this process, so `--env` cannot change it. */
export async function findPlaces(proof: Proof, ownHome: string, links: LinkResolver): Promise<Places> {
  const { variables, grants } = proof;
  const home = [...new Set([getUserFolder(variables), ownHome].map(resolveLinks))];
  const isNarrow = createNarrowTest(home);
  const resolveAll = (paths: readonly string[]): string[] => paths.flatMap((path) => links.resolve(path)?.path ?? []);
  const resolveVariable = (name: string): string[] => resolveAll([variables[name] ?? ''].filter(isAbsolute));
  const resolveInHomes = (name: string): string[] => home.map((folder) => resolveLinks(join(folder, name)));
  // A node of the job before a retry can have replaced the folder with a link.
  const project = [(links.resolve(proof.folder) && readProject(proof)) ?? '/'].filter(isNarrow);
  const secrets = await Promise.all([...home, readUser().home].map((HOME) => findCredentials({ ...variables, HOME })));
  const { words, outputs } = listCommandPaths(proof);
  return {
    home,
    foreign: listHomes(),
    open: [...home, ...sharedInHome.flatMap(resolveInHomes)],
    sealed: secrets.flatMap(({ sealed }) => sealed),
    credential: secrets.flatMap(({ credential }) => credential),
    software: (await findEnvironments(proof, project[0], links)).filter(isNarrow),
    cache: [
      ...resolveInHomes('.cache'),
      ...resolveVariable('XDG_CACHE_HOME').filter(isNarrow),
      '/var/cache/fontconfig',
    ],
    included: resolveAll(grants.include.map((path) => path.replace(/:rw$/, ''))),
    writable: resolveAll(grants.include.flatMap((path) => /^(.*):rw$/s.exec(path)?.[1] ?? [])),
    project,
    work: [...resolveAll(outputs), ...resolveVariable('TMPDIR')].filter(isNarrow),
    fresh: temporaryFolders.map(resolveLinks),
    named: resolveAll(words).filter(isNarrow),
  };
}

/** Returns the homes of all persons. Accounts from a directory service are not in /etc/passwd, but their homes share a folder. */
function listHomes(): string[] {
  const accounts = tryRead(() => readFileSync('/etc/passwd', 'utf8')) ?? '';
  const listed = accounts
    .split('\n')
    .flatMap((line) => /^(?:[^:]*:){2}\d{4,}:(?:[^:]*:){2}(\/[^:]+)/.exec(line)?.[1] ?? []);
  const { home } = readUser();
  const neighbours = /\/(home|user)s?\d*$/i.test(dirname(home)) ? dirname(home) : home;
  return ['/home', '/root', '/mnt/c/Users', neighbours, ...listed].map(resolveLinks).filter((path) => path !== '/');
}

/** Returns the folder before a position in a word, or the whole word for -1. */
const cutAt = (text: string, at: number): string => (at < 0 ? text : text.slice(0, text.lastIndexOf('/', at) + 1));

/** Returns the paths that the command and its parameters name, and the fixed folders of its words with a placeholder. */
function listCommandPaths({ folder, codeFolder, code, shellText = '', params, variables }: Proof) {
  const { words: given = [], values } = code.command ?? {};
  const named = Object.values(params).filter((value) => typeof value === 'string');
  const texts = [...given, ...splitShellWords(shellText), ...named];
  const words = codeFolder === undefined ? [] : [resolve(codeFolder, code.filename)];
  const outputs: string[] = [];
  for (const text of texts.flatMap((word) => listPathTexts(word, variables))) {
    // The proof lacks the names of the columns. The excepted names are actions of awk and sed, as in `/data/{print}`.
    const fields = values?.fields && (text.match(/(?<=\{)(?!(print|next|exit|[dpq])\})\w+/g) ?? []);
    const at = findPlaceholders(text, { values, fields }, 'word')[0]?.index;
    if (at === undefined) words.push(resolve(folder, cutAt(text, text.search(/[*?]/))));
    else outputs.push(resolve(folder, cutAt(text, at)));
  }
  return { words, outputs };
}

/** Returns the places that the texts of items grant beyond the project. */
export function findItemPlaces(texts: readonly string[], folder: string, known: Places, links: LinkResolver): Places {
  const isNarrow = createNarrowTest(known.home ?? []);
  const isNeeded = (path: string): boolean => isNarrow(path) && !known.project?.some((root) => contains(root, path));
  const [work, files] = [new Set<string>(), new Set<string>()];
  for (const text of texts) {
    const found = links.resolve(resolve(folder, text));
    // An item derives the names of siblings from the typed path, so a link to a file has its own stem.
    if (found?.kind === 'file') files.add(found.path).add(found.typed);
    // A missing path is an output if its text has a folder. Other texts are only words.
    else if (found?.kind === 'folder' || (found?.kind === 'free' && text.includes('/'))) work.add(found.path);
  }
  const outside = [...files].filter(isNeeded).map((path) => parse(path));
  return {
    work: [...work].filter(isNeeded),
    stem: outside.map(({ dir, name }) => join(dir, name)),
    fresh: [...new Set(outside.map(({ dir }) => dir))],
  };
}
