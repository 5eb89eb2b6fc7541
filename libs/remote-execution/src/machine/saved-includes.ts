import { readFileSync } from 'node:fs';
import { isAbsolute, join, resolve } from 'node:path';
import { Fault } from '@das/contracts';
import { includeFile } from '../core/remote/refusals.js';
import { tryRead } from './try-read.js';

/** Returns the paths that a person permits for all jobs, as `--include` has them. @throws Fault if a line is no path; file system errors. */
export function readSavedIncludes(home: string): string[] {
  const lines = (tryRead(() => readFileSync(join(home, includeFile), 'utf8')) ?? '').split('\n');
  return lines.flatMap((line, at) => {
    const [, typed = '', ending = ''] = /^(.*?)(:rw)?$/s.exec(line.trim())!;
    const path = typed.replace(/^~(?=\/|$)/, () => home);
    if (/^\s*(#|$)/.test(line)) return [];
    if (isAbsolute(path) && !/[*\0]/.test(path)) return resolve(path) + ending;
    throw new Fault('REQUEST_INVALID', `line ${at + 1} of ~/${includeFile} is not valid: ${line.slice(0, 200)}`, {
      hint: 'write one PATH or PATH:rw in each line, without quotes or patterns; it must begin with / or ~/',
    });
  });
}
