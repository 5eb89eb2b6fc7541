/* The texts about the environment variables that may not leave the machine (ADR 29). */
import { formatList } from '@das/contracts';
import { formatShellWords, toOneLine } from '@das/kernel';
import type { PrivateVariables } from '@das/local-workspaces';

/** Silence for this time decides nothing (ms). */
export const variableAnswerWaitMs = 60_000;
export const variablePrompt = 'Send which? ';

/** Maximum number of names in a message. The question lists all of them. */
const shownNamesMax = 20;

/** Returns the lines above {@link variablePrompt}. `file` keeps the answer. */
export const formatVariableQuestion = (names: readonly string[], file: string): string =>
  [
    'Other machines can run this job, and would get these environment variables:',
    `  ${toOneLine(names.join(' '))}`,
    '  all     send all of them',
    '  none    run all items without them',
    '  NAME …  send these, and run all items without the others',
    `  Enter   keep this job on your machine (also after ${variableAnswerWaitMs / 1_000} s)`,
    `Your answer is saved for this cluster, in ${file}.`,
  ].join('\n');

/** Returns why a job stays on this machine, and the remedy. A program has an option instead of a flag. */
export function explainStay(
  { undecided, needed }: PrivateVariables,
  isProgram: boolean,
): { readonly reason: string; readonly hint: string } {
  const list = (names: readonly string[]): string => toOneLine(formatList(names, shownNamesMax));
  const toOption = (names: readonly string[]): string =>
    isProgram
      ? `[${names.map((name) => `'${name}'`).join(', ')}] as the option env`
      : formatShellWords(names.flatMap((name) => ['--env', name]));
  if (undecided.length === 0)
    return {
      reason: `the command uses ${list(needed)}, which you have decided not to send`,
      hint: `add ${toOption(needed)}`,
    };
  const some = isProgram
    ? "name the ones that the code needs in the option env, such as ['NAME'], or [] for none"
    : 'set DAS_SEND_VARIABLES=none to run all items without them, and add --env NAME for each one that items need';
  return {
    reason: `you have not decided whether other machines may get the environment variables ${list(undecided)}`,
    hint: `${some}. To send all of them, set DAS_SEND_VARIABLES=all`,
  };
}
