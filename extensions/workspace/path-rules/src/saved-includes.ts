import { appendFileSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { Fault } from '@das/contracts';
import { includeFile } from '@das/contracts/file-protocol';
import { tryOr } from '@das/kernel';
import { z } from 'zod';
import type { AllowedPlace } from './core/needed-paths.js';
import { tryRead } from '@das/private-files';

const pathSchema = z.string().refine((path) => isAbsolute(path) && resolve(path) === path);
/** The answer "always". It is JSON, so that no name can become a second line, a pattern or `:rw`. */
const answerSchema = z.union([
  z.strictObject({ file: pathSchema }),
  z.strictObject({ folder: pathSchema, project: pathSchema }),
]);

type Line = string | z.infer<typeof answerSchema>;

const readText = (home: string): string => tryRead(() => readFileSync(join(home, includeFile), 'utf8')) ?? '';

function parseLine(line: string, home: string): Line | undefined {
  if (line.startsWith('{')) return tryOr(() => answerSchema.parse(JSON.parse(line)), undefined);
  const [, typed = '', ending = ''] = /^(.*?)(:rw)?$/s.exec(line)!;
  const path = typed.replace(/^~(?=\/|$)/, () => home);
  return isAbsolute(path) && !/[*\0]/.test(path) ? resolve(path) + ending : undefined;
}

function readLines(home: string): Line[] {
  const lines = readText(home).split('\n');
  return lines.flatMap((line, at) => {
    if (/^\s*(#|$)/.test(line)) return [];
    const parsed = parseLine(line.trim(), home);
    if (parsed !== undefined) return [parsed];
    throw new Fault('REQUEST_INVALID', `line ${at + 1} of ~/${includeFile} is not valid: ${line.slice(0, 200)}`, {
      hint: 'write one PATH or PATH:rw in each line, without quotes or patterns; it must begin with / or ~/',
    });
  });
}

/** Returns the paths that a person permits for all jobs, as `--include` has them. @throws Fault if a line is not valid; file system errors. */
export const readSavedIncludes = (home: string): string[] => readLines(home).filter((line) => typeof line === 'string');

/** Returns the places that the answer "always" has opened for a project. @throws like {@link readSavedIncludes}. */
export function readSavedAnswers(home: string, project: string): Record<AllowedPlace['role'], string[]> {
  const answers = readLines(home).filter((line) => typeof line !== 'string');
  return {
    allowedFile: answers.flatMap((one) => ('file' in one ? one.file : [])),
    allowedFolder: answers.flatMap((one) => ('folder' in one && one.project === project ? one.folder : [])),
  };
}

/** Opens a file for all later jobs, or a folder for the jobs of the project. @throws file system errors. */
export function saveAnswer(home: string, { role, path }: AllowedPlace, project: string): void {
  const file = join(home, includeFile);
  const answer: Line = role === 'allowedFile' ? { file: path } : { folder: path, project };
  const separator = /[^\n]$/.test(readText(home)) ? '\n' : '';
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  appendFileSync(file, `${separator}${JSON.stringify(answer)}\n`, { mode: 0o600 });
}
