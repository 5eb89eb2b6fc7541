import { execFile } from 'node:child_process';
import { basename, isAbsolute, resolve } from 'node:path';
import { promisify } from 'node:util';
import { findShellProgram, getUserFolder } from '@das/platform/basics';
import { startLimitMs } from '@das/kernel';
import { type WorkspaceManifest, listCommandWords } from '@das/local-workspaces';
import { tryRead, readStart } from '@das/private-files';

type Job = Pick<WorkspaceManifest, 'folder' | 'codeFolder' | 'code' | 'interpreter' | 'variables' | 'shellText'>;

/** Limits the search in a long shell text, because each word is looked up in each folder of `PATH`. */
const wordsMax = 1_000;
/** The editable packages of setuptools are not on `sys.path`. Their finders map each name to a folder, or to a file without its ending. */
const searchPathScript = `import sys
print(*sys.path, sep="\\n")
for name, finder in list(sys.modules.items()):
    for path in getattr(finder, "MAPPING", {}).values() if name.startswith("__editable__") else ():
        print(path, path + ".py", sep="\\n")`;

/**
 * Returns the Python interpreters of a job, and the places from which they import. It is best to ask them, because shims, venvs and
 * distributions each have their own layout. But the folder of the job may be a download (ADR 24). So only an interpreter that the job
 * starts runs there. One on PATH runs in `/`, and any other one does not run. @throws file system errors.
 */
export async function askPythons(
  job: Job,
  words: readonly string[],
): Promise<Record<'pythons' | 'imported', string[]>> {
  const { folder, codeFolder = folder, code, interpreter, variables, shellText = '' } = job;
  const { run, words: given = [] } = code.command ?? {};
  const first = run === 'words' ? given[0] : run === 'file' ? resolve(codeFolder, code.filename) : interpreter;
  const started = findPythons([first, ...listCommandWords(shellText)], folder, variables);
  // Any word can be a program, as in `nice pytest`.
  const names = ['python3', ...words.filter((word) => !word.includes('/'))].slice(0, wordsMax);
  const PATH = (variables['PATH'] ?? '').split(':').filter(isAbsolute).join(':');
  const pythons = [...new Set([...started, ...findPythons(names, '/', { ...variables, PATH })])];
  const asking = pythons.map((python) => askModulePath(python, started.includes(python) ? folder : '/', job));
  return { pythons, imported: (await Promise.all(asking)).flat() };
}

function findPythons(words: ReadonlyArray<string | undefined>, folder: string, variables: Job['variables']): string[] {
  const expand = (word: string): string => word.replace(/^(~|\$HOME)(?=\/)/, () => getUserFolder(variables));
  const find = (word: string | undefined): string[] =>
    [(word && findShellProgram(expand(word), folder, variables['PATH'])) || []].flat();
  const programs = words.flatMap(find);
  return [...programs, ...programs.map(readShebang).flatMap(find)].filter((path) =>
    /^(python|pypy)[\d.]*$/.test(basename(path)),
  );
}

function readShebang(path: string): string | undefined {
  const head = tryRead(() => readStart(path, 256, 'utf8')) ?? '';
  return /^#! *(?:\S*\/env +(?:-S +)?)?([^\s\0]+)/.exec(head)?.[1];
}

/** An interpreter that fails has no places. */
async function askModulePath(python: string, cwd: string, { variables: env }: Job): Promise<string[]> {
  const asking = promisify(execFile)(python, ['-c', searchPathScript], { cwd, env, timeout: startLimitMs });
  const { stdout } = await asking.catch(() => ({ stdout: '' }));
  return stdout.split('\n');
}
