import { execFile } from 'node:child_process';
import { closeSync, existsSync, lstatSync, openSync, readSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import { getUserFolder } from '@das/platform/basics';
import { findProject } from '../core/project.js';
import type { Proof } from '../core/proof.js';
import { type StampScope, tryRead } from './read-stamps.js';
import { resolveLinks } from './resolve-links.js';

type Job = Pick<Proof, 'folder' | 'codeFolder' | 'code' | 'interpreter' | 'variables' | 'resumable'>;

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

/** Finds the project, the programs and the packages of a job. @throws file system errors. */
export async function findSoftware(job: Job): Promise<Omit<StampScope, 'exempt'>> {
  const programs = findPrograms(job);
  const paths = await Promise.all(findPythons(job).map((python) => listModulePath(python, job)));
  const packages = paths
    .flat()
    .filter((path) => /\/(site|dist)-packages$/.test(path))
    .flatMap((path) => tryRead(() => realpathSync(path)) ?? []);
  return { project: readProject(job), programs, packages: [...new Set(packages)] };
}

/** Returns the project of a job, without links. @throws file system errors. */
export const readProject = ({ folder, variables }: Pick<Job, 'folder' | 'variables'>): string | undefined =>
  findProject(resolveLinks(folder), resolveLinks(getUserFolder(variables)), (path) => existsSync(join(path, '.git')));

/** Returns whether a folder is a venv or a conda environment. */
export const isEnvironment = (folder: string): boolean =>
  ['conda-meta', 'pyvenv.cfg'].some((name) => existsSync(join(folder, name)));

/**
 * Returns the Python interpreters of a job that may be run to find their packages. `more` are further names of programs.
 * @throws file system errors.
 */
export function findPythons(job: Job, more: readonly string[] = []): string[] {
  const named = findNamedFiles(job);
  const others = more.flatMap((word) => findFiles(word, job));
  const unnamed = [...others, ...[...named, ...others].flatMap((path) => findInterpreter(path, job))];
  return [...new Set([...named, ...unnamed.filter((path) => isInstalled(path, job))])].filter(isPython);
}

/** A node on a copy can write a `#!` line into a data file, and a program for it. But it can create no link and no environment. */
const isInstalled = (path: string, { variables: { PATH = '' } }: Job): boolean =>
  path.startsWith('/usr/bin/') ||
  PATH.split(':').some((entry) => isAbsolute(entry) && resolveLinks(entry) === dirname(path)) ||
  isEnvironment(dirname(dirname(path))) ||
  tryRead(() => lstatSync(path))?.isSymbolicLink() === true;

/** Returns the files that a job names, and their interpreters. */
function findPrograms(job: Job): string[] {
  const named = findNamedFiles(job);
  return [...new Set([...named, ...named.flatMap((path) => findInterpreter(path, job))])];
}

function findNamedFiles(job: Job): string[] {
  const { codeFolder, code, interpreter, variables, resumable: { shellText = '' } = {} } = job;
  const home = getUserFolder(variables);
  // Any word can be a program or its script, as in `nice python3 fit.py`. A word too many only makes the comparison stricter.
  const words = [...new Set([...(code.command?.words ?? []), ...shellText.split(/[\s;&|()<>"'`=]+/)])].slice(
    0,
    wordsMax,
  );
  const script = codeFolder && resolve(codeFolder, code.filename);
  return [script, interpreter, ...words].flatMap((word) =>
    word ? findFiles(word.replace(/^(~|\$HOME)(?=\/)/, home), job) : [],
  );
}

/** Returns a path whose folder is no link, so that it equals the path that a walk of the project finds. */
export const resolveFolderLinks = (path: string): string =>
  join(tryRead(() => realpathSync.native(dirname(path))) ?? dirname(path), basename(path));

/** Returns the files that a word can name: one in the working directory, and a program on `PATH`. */
function findFiles(word: string, { folder, variables }: Job): string[] {
  const isFile = (path: string): boolean => tryRead(() => statSync(path))?.isFile() === true;
  const searched = word.includes('/') ? [] : (variables['PATH'] ?? '').split(':');
  const program = searched.map((entry) => resolve(folder, entry, word)).find(isFile);
  // An interpreter is run to find its packages. A file of the project that only has its name must not run.
  const local = searched.length > 0 && isPython(word) ? '' : resolve(folder, word);
  return [local, program ?? ''].filter(isFile).map(resolveFolderLinks);
}

/** Returns the program in the `#!` line of a file. */
function findInterpreter(path: string, job: Job): string[] {
  const file = tryRead(() => openSync(path, 'r'));
  if (file === undefined) return [];
  const head = Buffer.alloc(256);
  try {
    readSync(file, head);
  } finally {
    closeSync(file);
  }
  const word = /^#! *(?:\S*\/env +(?:-S +)?)?([^\s\0]+)/.exec(head.toString())?.[1];
  return word === undefined ? [] : findFiles(word, job);
}

/**
 * Returns the places from which Python imports. Asks the interpreter, because shims, venvs and distributions each have their own layout. An
 * interpreter that fails has none.
 */
export async function listModulePath(python: string, { folder: cwd, variables: env }: Job): Promise<string[]> {
  const asking = promisify(execFile)(python, ['-c', printPath], { cwd, env, timeout: pythonTimeoutMs });
  const { stdout } = await asking.catch(() => ({ stdout: '' }));
  return stdout.split('\n');
}
