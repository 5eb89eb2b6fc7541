/* Finds the words of a command that can be programs. Unlike `listCommandWords`, it grants nothing, so it includes the doubtful words. */
import { listPathTexts, splitCommands, splitShellWords } from './command-words.js';
import type { WorkspaceManifest } from './manifest.js';
import { listNamedVariables, toFunctionName } from './named-variables.js';

/** Assignments and these keywords precede a program. */
const prefix = /^(?:\w+=|(?:[!{]|if|then|elif|else|while|until|do)$)/;
/** Any argument of these programs can be another command. Other arguments do not count, such as `view` in `samtools view`. */
const launcher =
  /(?:^|\/)(?:(?:ba|da|z)?sh|chrt|command|env|eval|exec|find|flock|(?:io)?nice|mpi(?:exec|run)|nohup|numactl|parallel|setsid|srun|stdbuf|sudo|taskset|time(?:out)?|xargs|xvfb-run)$/;

/** Returns the programs in the command of a job, and in the exported functions that it names. Does not look into scripts. */
export function listNamedPrograms(job: Pick<WorkspaceManifest, 'code' | 'shellText' | 'variables'>): string[] {
  const { code, shellText = '', variables } = job;
  const bodies = [...listNamedVariables(job)].flatMap((name) => (toFunctionName(name) && variables[name]) ?? []);
  const words = code.command?.run === 'words' ? code.command.words : [];
  const found = [...listInWords(words), ...[shellText, ...bodies].flatMap(listInText)];
  return [...new Set(found.flatMap((word) => listPathTexts(word, variables)))];
}

function listInText(text: string): string[] {
  const commands = splitCommands(text);
  // A substitution within double quotes is a part of one word.
  const substituted = commands.flat().flatMap((word) => /^[^'"]*".*?(?:\$\(|`)(.*)/s.exec(word)?.[1] ?? []);
  return [
    ...commands.flatMap((words) => listInWords(words.flatMap(splitShellWords))),
    ...substituted.flatMap(listInText),
  ];
}

function listInWords(words: readonly string[]): string[] {
  const at = words.findIndex((word) => !prefix.test(word));
  const program = words[at];
  if (program === undefined) return [];
  return launcher.test(program) ? [program, ...words.slice(at + 1).flatMap(listInText)] : [program];
}
