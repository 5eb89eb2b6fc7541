import { stat } from 'node:fs/promises';
import { basename, dirname, extname, resolve } from 'node:path';
import type { FoundFile } from '@das/bundles';
import { detectLanguage, limits, hasTrait } from '@das/contracts';
import { checkSentFiles, followImports, needsFiles } from '@das/sent-files';
import { UsageError, resolveLanguage } from '../core/parse.js';
import type { ProgramPlan } from '../plan/program.js';
import type { ProcessIo } from '../process-io.js';
import { type Code, checkCodeOptions, isArchive, isFolder } from './code.js';
import { openBundle, withIncludedFiles } from './bundle-code.js';
import { readFileBytes } from './read-files.js';

/** The code of a job, in the form that the API expects. */
export interface Program {
  readonly code: Code;
  /** Fields of the submission that describe the language or the command. */
  readonly spec: Readonly<Record<string, unknown>>;
  /** The same script as a program. It runs if the cluster finds no functions in the script. Undefined if the script does not begin with `#!`. */
  readonly fallback?: Program | undefined;
  /** True for a script with `#!` and execute permission. It is a program unless it defines `map`, even if it defines `main`. */
  readonly isExecutable?: boolean | undefined;
  /** The path of a program as the person has typed it. */
  readonly shown?: string | undefined;
  /** For a workspace job: the real folder to which the name of the script or program is relative. */
  readonly folder?: string | undefined;
}

/**
 * Extensions of files that always run as programs. The worker knows their interpreters (`program.py`). {@link isProgram} describes the rules
 * for other files.
 */
export const programs: ReadonlySet<string> = new Set(['.sh', '.bash', '.zsh', '.pl', '.rb', '.awk', '.lua', '.r']);

/** Returns the command of `--command`, or else the typed script and its arguments. @throws UsageError. */
export function splitProgram(words: readonly string[], plan: ProgramPlan): Program | [string, ...string[]] {
  if (plan.command !== undefined) {
    checkCodeOptions(plan, false);
    if (plan.language !== undefined)
      throw new UsageError('--set language cannot be used with --command', {
        field: '--set language',
        expected: 'a script',
      });
    return resolveCommand(plan.command, words, plan);
  }
  const [script, ...more] = words;
  if (script !== undefined) return [script, ...more];
  throw new UsageError('no script or command specified', {
    field: 'SCRIPT',
    expected: 'das run COMMAND ::: ITEM…, or das run SCRIPT',
  });
}

/** Returns the script, program or command of a sandbox job, with all files that it needs. @throws UsageError. */
export async function resolveProgram(words: readonly string[], plan: ProgramPlan, io: ProcessIo): Promise<Program> {
  const split = splitProgram(words, plan);
  if (!Array.isArray(split)) return { ...split, code: await withIncludedFiles(split.code, io, plan) };
  const [script, ...more] = split;
  const path = resolve(io.cwd, script);
  await checkSentFiles([path], io.env, 'SCRIPT');
  const isWhole = isArchive(path) || (await isFolder(path));
  checkCodeOptions(plan, isWhole);
  if (isWhole) checkScriptArguments(script, more, plan);
  const single = isWhole ? undefined : await resolveFile(script, more, plan, io);
  const file = { path: basename(path), full: path };
  if (single !== undefined && plan.include === undefined && !(await hasImports(single, file))) return single;
  const asCommand = async (program: Program): Promise<Program> => ({
    spec: program.spec,
    code: await withIncludedFiles(program.code, { cwd: dirname(path), env: io.env }, plan, file),
  });
  if (single !== undefined && isCommand(single)) return asCommand(single);
  const language = plan.language === undefined ? undefined : resolveLanguage(script, plan.language);
  const code = await openBundle(script, plan, io, language);
  return { ...single, code, spec: {}, fallback: single?.fallback && (await asCommand(single.fallback)) };
}

async function hasImports({ spec }: Program, file: FoundFile): Promise<boolean> {
  const { language } = spec['code'] as { readonly language: string };
  const ofFile = hasTrait(language, 'runsCommand') ? detectLanguage(file.path) : language;
  return hasTrait(ofFile, 'hasTraceableImports') && needsFiles(await followImports(file.full));
}

/** Returns whether the job runs a command or a program instead of a script with functions. */
export const isCommand = ({ spec }: Program): boolean => spec['command'] !== undefined;

/** Returns a single file as a script or as a program, without the files of `--include`. */
export async function resolveFile(
  script: string,
  more: readonly string[],
  plan: ProgramPlan,
  io: ProcessIo,
): Promise<Program> {
  const path = resolve(io.cwd, script);
  const bytes = await readFileBytes(path, script, 'SCRIPT');
  const code = { filename: basename(script), bytes };
  if (plan.language === undefined && (await isProgram(path, bytes))) {
    checkSize(script, bytes, limits.codeBytesMax);
    checkText(script, bytes);
    checkInterpreter(script, bytes);
    return { code, spec: toCommandSpec('file', more, plan) };
  }
  checkText(script, bytes);
  const language = resolveLanguage(script, plan.language);
  checkSize(script, bytes, limits.codeBytesMax);
  if (hasTrait(language, 'runsCommand')) {
    checkInterpreter(script, bytes);
    return { code, spec: toCommandSpec('file', more, plan) };
  }
  if (plan.language !== undefined || !hasShebang(bytes)) {
    checkScriptArguments(script, more, plan);
    return { code, spec: { code: { language } } };
  }
  const program = { code, spec: toCommandSpec('file', more, plan) };
  const isCertain = more.length > 0 || plan.commandFlag !== undefined;
  if (isCertain) return program;
  return { code, spec: { code: { language } }, fallback: program, isExecutable: await isExecutable(path) };
}

/** Returns shell text, or a program with its arguments if `command` is true. @throws UsageError. */
export function resolveCommand(command: string | true, words: readonly string[], plan: ProgramPlan): Program {
  if (command === true) {
    const [first = ''] = words;
    if (first === '')
      throw new UsageError('no command specified', {
        field: '--command',
        expected: "--command 'shell text', or --command -- PROGRAM ARGUMENT…",
      });
    return {
      code: { filename: basename(first), bytes: Buffer.from(words.join(' ')) },
      spec: toCommandSpec('words', words, plan),
    };
  }
  if (words.length > 0)
    throw new UsageError(`unexpected argument ${JSON.stringify(words[0])} after a shell command`, {
      field: '--command',
      expected: 'a shell command, or a program with its arguments',
      hint: "quote the whole command (--command 'tool --fast'), or put -- before the program (--command -- tool --fast)",
    });
  return { code: { filename: 'command', bytes: Buffer.from(command) }, spec: toCommandSpec('shell', [], plan) };
}

function toCommandSpec(run: 'shell' | 'words' | 'file', words: readonly string[], plan: ProgramPlan): Program['spec'] {
  // Empty arguments are omitted, so that a resubmission with a corrected program keeps the arguments of the old job.
  return {
    code: { language: 'command' },
    command: { run, ...(words.length > 0 && { words }), ...plan.commandOptions },
  };
}

/** @throws UsageError if a script with functions gets arguments, or an option for commands. */
export function checkScriptArguments(script: string, more: readonly string[], plan: ProgramPlan): void {
  const only = plan.commandFlag;
  if (only !== undefined)
    throw new UsageError(`${only} can only be used with commands, but ${script} is a script with functions`, {
      field: only,
    });
  if (more.length === 0) return;
  throw new UsageError(`unexpected argument ${JSON.stringify(more[0])}: a script with functions takes no arguments`, {
    field: 'SCRIPT',
    expected: 'one script; only programs take arguments',
    hint: 'pass parameters with --param name=value; to run a program, name its interpreter: das run python3 FILE ARGUMENT…',
  });
}

const hasShebang = (bytes: Buffer): boolean => bytes.toString('latin1', 0, 2) === '#!';

/**
 * Whether a file runs as a program instead of a script with functions. The extension of the file determines this. A file with an unknown
 * extension is a program if it begins with `#!` or has execute permission.
 */
async function isProgram(path: string, bytes: Buffer): Promise<boolean> {
  const extension = extname(path).toLowerCase();
  if (programs.has(extension)) return true;
  if (detectLanguage(path) !== undefined) return false;
  return hasShebang(bytes) || isExecutable(path);
}

const isExecutable = async (path: string): Promise<boolean> => ((await stat(path)).mode & 0o111) !== 0;

/** @throws UsageError if a shell would run a file whose extension suggests another language. */
function checkInterpreter(shown: string, bytes: Buffer): void {
  const extension = extname(shown).toLowerCase();
  if (hasShebang(bytes) || extension === '' || programs.has(extension)) return;
  throw new UsageError(`the interpreter of ${shown} is unknown`, {
    field: 'SCRIPT',
    hint: 'name it in the first line of the file: #!/usr/bin/env PROGRAM',
  });
}

function checkSize(shown: string, bytes: Buffer, bytesMax: number): void {
  if (bytes.length <= bytesMax) return;
  throw new UsageError(`${shown} is too large for a script`, {
    field: 'SCRIPT',
    expected: `at most ${bytesMax} bytes`,
  });
}

function checkText(shown: string, bytes: Buffer): void {
  if (!bytes.includes(0)) return;
  throw new UsageError(`${shown} is not text`, {
    field: 'SCRIPT',
    expected: 'a script',
    hint: 'to run a program that is installed on every node, use --command',
  });
}
