import { execFile } from 'node:child_process';
import { closeSync, existsSync, openSync, readSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { findShellProgram, getUserFolder } from '@das/platform/basics';
import { listCommandWords } from '../core/command-words.js';
import { findProject } from '../core/project.js';
import type { Proof } from '../core/proof.js';
import { tryRead } from './try-read.js';
import { resolveLinks } from './resolve-links.js';

type Job = Pick<Proof, 'folder' | 'codeFolder' | 'code' | 'interpreter' | 'variables' | 'shellText'>;

/** Limits the search in a long shell text, because each word is looked up in each folder of `PATH`. */
const wordsMax = 1_000;
const pythonTimeoutMs = 30_000;
/** The editable packages of setuptools are not on `sys.path`. Their finders map each name to a folder, or to a file without its ending. */
const printPath = `import sys
print(*sys.path, sep="\\n")
for name, finder in list(sys.modules.items()):
    for path in getattr(finder, "MAPPING", {}).values() if name.startswith("__editable__") else ():
        print(path, path + ".py", sep="\\n")`;

/** Returns whether a program is a Python interpreter. */
export const isPython = (path: string): boolean => /^(python|pypy)[\d.]*$/.test(basename(path));

/** Returns the project of a job, without links. @throws file system errors. */
export const readProject = ({ folder, variables }: Pick<Job, 'folder' | 'variables'>): string | undefined =>
  findProject(resolveLinks(folder), resolveLinks(getUserFolder(variables)), (path) => existsSync(join(path, '.git')));

/** Returns whether a folder is a venv or a conda environment. */
export const isEnvironment = (folder: string): boolean =>
  ['conda-meta', 'pyvenv.cfg'].some((name) => existsSync(join(folder, name)));

/**
 * Returns the Python interpreters that a job possibly uses. `more` are further names of programs.
 * @throws file system errors.
 */
export function findPythons(job: Job, more: readonly string[] = []): string[] {
  const named = findNamedFiles(job);
  const others = more.flatMap((word) => findFiles(word, job));
  const unnamed = [...others, ...[...named, ...others].flatMap((path) => findInterpreter(path, job))];
  return [...new Set([...named, ...unnamed.filter((path) => isInstalled(path, job))])].filter(isPython);
}

/** Returns whether a program belongs to the system, or to a folder that the user has put on PATH for all working directories. */
const isOnPath = (path: string, { variables: { PATH = '' } }: Job): boolean =>
  path.startsWith('/usr/bin/') ||
  PATH.split(':').some((entry) => isAbsolute(entry) && resolveLinks(entry) === dirname(path));

/** A node on a copy can write a `#!` line into a data file, and a program or a link for it. */
const isInstalled = (path: string, job: Job): boolean => isOnPath(path, job) || isEnvironment(dirname(dirname(path)));

/** Returns the files that a job names, and their interpreters. */
function findPrograms(job: Job): string[] {
  const named = findNamedFiles(job);
  return [...new Set([...named, ...named.flatMap((path) => findInterpreter(path, job))])];
}

function findNamedFiles(job: Job): string[] {
  const { codeFolder, code, interpreter, shellText = '' } = job;
  // Any word can be a program or its script, as in `nice python3 fit.py`.
  const words = [...new Set([...(code.command?.words ?? []), ...shellText.split(/[\s;&|()<>"'`=]+/)])].slice(
    0,
    wordsMax,
  );
  const script = codeFolder && resolve(codeFolder, code.filename);
  return [script, interpreter, ...words].flatMap((word) => (word ? findFiles(expandHome(word, job), job) : []));
}

const expandHome = (word: string, { variables }: Job): string =>
  word.replace(/^(~|\$HOME)(?=\/)/, () => getUserFolder(variables));

/** Returns the programs that the job itself starts, and their interpreters. */
function findStartedPrograms(job: Job): string[] {
  const { folder, codeFolder = folder, code, interpreter, variables, shellText = '' } = job;
  const find = (word: string | undefined): string[] =>
    [(word && findShellProgram(expandHome(word, job), folder, variables['PATH'])) || []].flat();
  const { run, words = [] } = code.command ?? {};
  const first = run === 'words' ? words[0] : run === 'file' ? resolve(codeFolder, code.filename) : interpreter;
  const programs = [first, ...listCommandWords(shellText)].flatMap(find);
  return [...programs, ...programs.map(readShebang).flatMap(find)].map(resolveFolderLinks);
}

/** Returns a path whose folder is no link, so that it equals the path that a walk of the project finds. */
const resolveFolderLinks = (path: string): string =>
  join(tryRead(() => realpathSync.native(dirname(path))) ?? dirname(path), basename(path));

/** Returns the files that a word can name: one in the working directory, and a program on `PATH`. */
function findFiles(word: string, { folder, variables }: Job): string[] {
  const isFile = (path: string): boolean => tryRead(() => statSync(path))?.isFile() === true;
  const searched = word.includes('/') ? [] : (variables['PATH'] ?? '').split(':');
  const program = searched.map((entry) => resolve(folder, entry, word)).find(isFile);
  // A file of the project that only has the name of an interpreter is none.
  const local = searched.length > 0 && isPython(word) ? '' : resolve(folder, word);
  return [local, program ?? ''].filter(isFile).map(resolveFolderLinks);
}

/** Returns the files that the `#!` line of a file can name. */
function findInterpreter(path: string, job: Job): string[] {
  const word = readShebang(path);
  return word === undefined ? [] : findFiles(word, job);
}

function readShebang(path: string): string | undefined {
  const file = tryRead(() => openSync(path, 'r'));
  if (file === undefined) return undefined;
  const head = Buffer.alloc(256);
  try {
    readSync(file, head);
  } finally {
    closeSync(file);
  }
  return /^#! *(?:\S*\/env +(?:-S +)?)?([^\s\0]+)/.exec(head.toString())?.[1];
}

/**
 * Returns the places from which these interpreters import. It is best to ask them, because shims, venvs and distributions each have their
 * own layout. But the folder of the job may be a download (ADR 101). So only an interpreter that the job starts runs there. One that the
 * user has installed runs in `/`, and any other one does not run. @throws file system errors.
 */
export async function listModulePaths(pythons: readonly string[], job: Job): Promise<string[]> {
  const started = findStartedPrograms(job);
  const onPath = findPrograms(job).filter((path) => isOnPath(path, job));
  const ofInstalled = onPath.map(readShebang);
  const paths = pythons.map(async (python) => {
    if (started.includes(python)) return askModulePath(python, job.folder, job);
    const isOwn = isOnPath(python, job) || ofInstalled.includes(python);
    return isOwn ? askModulePath(python, '/', job) : listSiteFolders(python);
  });
  return (await Promise.all(paths)).flat();
}

/** An interpreter that fails has no places. */
async function askModulePath(python: string, cwd: string, { variables: env }: Job): Promise<string[]> {
  const asking = promisify(execFile)(python, ['-c', printPath], { cwd, env, timeout: pythonTimeoutMs });
  const { stdout } = await asking.catch(() => ({ stdout: '' }));
  return stdout.split('\n');
}

/** Returns the folders in which a venv or a conda environment has its packages. */
function listSiteFolders(python: string): string[] {
  const libraries = join(dirname(dirname(python)), 'lib');
  return (tryRead(() => readdirSync(libraries)) ?? [])
    .filter(isPython)
    .map((name) => join(libraries, name, 'site-packages'));
}
