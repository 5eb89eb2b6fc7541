import { optionFields } from '@das/contracts';
import { getFlagValue, parseJobOptions } from '../core/options.js';
import type { Complete } from './complete.js';

/** The flags that say what runs. */
export interface ProgramFlags {
  /** A shell command, or true if the other arguments are a program and its arguments. */
  readonly command?: string | true | undefined;
  readonly script?: string | undefined;
  readonly entry?: string | undefined;
  readonly language?: string | undefined;
  readonly include?: readonly string[] | undefined;
  readonly lineByLine?: boolean;
}

/** The script or the command of a job, and its files. */
export interface ProgramPlan extends Omit<ProgramFlags, 'lineByLine'> {
  /** The job options below `command`. */
  readonly commandOptions?: object | undefined;
  /** The first given flag that is valid only for commands. */
  readonly commandFlag?: string | undefined;
}

const commandFields = optionFields.filter(({ path }) => path.startsWith('command.'));

/** @throws UsageError. */
export function planProgram(flags: ProgramFlags): Complete<ProgramPlan> {
  const { command, script, entry, language, include, lineByLine } = flags;
  const commandOptions = parseJobOptions(flags, commandFields)['command'] as object | undefined;
  const given = commandFields.find(({ flag }) => getFlagValue(flags, flag) !== undefined);
  const commandFlag = lineByLine === true ? '--line-by-line' : given?.flag;
  return { command, script, entry, language, include, commandOptions, commandFlag };
}
