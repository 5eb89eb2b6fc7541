import { execFile } from 'node:child_process';
import { closeSync, existsSync, openSync, readSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { Variables } from '@das/contracts';
import { getUserFolder } from '@das/platform/basics';
import { findProject } from '../core/project.js';
import type { Proof } from '../core/proof.js';
import { type StampScope, tryRead } from './read-stamps.js';

type Job = Pick<Proof, 'folder' | 'codeFolder' | 'code' | 'interpreter' | 'variables' | 'resumable'>;

/** Limits the search in a long shell text, because each word is looked up in each folder of `PATH`. */
const wordsMax = 1_000;
const pythonTimeoutMs = 30_000;
const printPath = 'import sys; print(*sys.path, sep="\\n")';
const isPython = (path: string): boolean => /^(python|pypy)[\d.]*$/.test(basename(path));

/** Finds the project, the programs and the packages of a job. @throws file system errors. */
export async function findSoftware(job: Job): Promise<Omit<StampScope, 'exempt'>> {
  const { folder, codeFolder, code, interpreter, variables, resumable: { shellText = '' } = {} } = job;
  const home = getUserFolder(variables);
  // Any word can be a program or its script, as in `nice python3 fit.py`. A word too many only makes the comparison stricter.
  const words = [...new Set([...(code.command?.words ?? []), ...shellText.split(/[\s;&|()<>"'`=]+/)])].slice(
    0,
    wordsMax,
  );
  const script = codeFolder && resolve(codeFolder, code.filename);
  const named = [script, interpreter, ...words].flatMap((word) =>
    word ? findFiles(word.replace(/^(~|\$HOME)(?=\/)/, home), job) : [],
  );
  const programs = [...new Set([...named, ...named.flatMap((path) => findInterpreter(path, job))])];
  const packages = await Promise.all(
    programs.filter(isPython).map((python) => listSitePackages(python, folder, variables)),
  );
  const project = findProject(folder, tryRead(() => realpathSync(home)) ?? home, (path) =>
    existsSync(join(path, '.git')),
  );
  return { project, programs, packages: [...new Set(packages.flat())] };
}

/** Returns a path whose folder is no link, so that it equals the path that a walk of the project finds. */
export const resolveFolderLinks = (path: string): string =>
  join(tryRead(() => realpathSync.native(dirname(path))) ?? dirname(path), basename(path));

/** Returns the files that a word can name: one in the working directory, and a program on `PATH`. */
function findFiles(word: string, { folder, variables }: Job): string[] {
  const isFile = (path: string): boolean => tryRead(() => statSync(path))?.isFile() === true;
  const searched = word.includes('/') ? [] : (variables['PATH'] ?? '').split(':');
  const program = searched.map((entry) => resolve(folder, entry, word)).find(isFile);
  return [resolve(folder, word), program ?? ''].filter(isFile).map(resolveFolderLinks);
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

/** Asks the interpreter, because shims, venvs and distributions each have their own layout. An interpreter that fails has no packages. */
async function listSitePackages(python: string, cwd: string, env: Variables): Promise<string[]> {
  const asking = promisify(execFile)(python, ['-c', printPath], { cwd, env, timeout: pythonTimeoutMs });
  const { stdout } = await asking.catch(() => ({ stdout: '' }));
  return stdout
    .split('\n')
    .filter((path) => /\/(site|dist)-packages$/.test(path))
    .flatMap((path) => tryRead(() => realpathSync(path)) ?? []);
}
