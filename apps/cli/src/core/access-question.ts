import { includeFile } from '@das/contracts/file-protocol';
import { toOneLine } from '@das/kernel';
import type { AccessAnswer, AccessQuestion } from '@das/file-service';

/** Silence for this time means "no" (ms). */
export const answerWaitMs = 30_000;

/** Returns the last line of a question. */
export const formatAccessPrompt = (question: AccessQuestion): string =>
  `${'omitted' in question ? 'Run without them?' : 'Allow it?'} [y/a/N] `;

const formatOmissionQuestion = (node: string, omitted: readonly string[]): string =>
  [
    `${node} gets your project without these private paths:`,
    ...omitted.map((path) => `  ${path}`),
    'An item that needs one can give a wrong result there. Only --include sends them.',
    '  y  no item needs them, in this job',
    '  a  no item ever needs them (saved in .dasignore)',
    `  n  hosts run no items (also after ${answerWaitMs / 1_000} s)`,
  ].join('\n');

/** Returns the lines above {@link formatAccessPrompt}. The place has its own line, so that it cannot pass for a part of a sentence. */
export function formatAccessQuestion(question: AccessQuestion): string {
  if ('omitted' in question) return formatOmissionQuestion(question.node, question.omitted);
  const { node, place, project } = question;
  const isFolder = project !== undefined;
  return [
    `${node} needs to read a private ${isFolder ? 'folder, with its subfolders' : 'file'}:`,
    `  ${place}`,
    'All machines of the job could read it, with any unrecognized secret in it.',
    '  y  yes, for this job',
    `  a  always${isFolder ? `, for jobs in ${toOneLine(project)}` : ', for all jobs'} (saved in ~/${includeFile})`,
    `  n  no (also after ${answerWaitMs / 1_000} s)`,
  ].join('\n');
}

/** Only a whole word agrees, so a command that the person types ahead means "no". */
export function parseAccessAnswer(line = ''): AccessAnswer {
  if (/^y(es)?$/i.test(line.trim())) return 'job';
  return /^a(lways)?$/i.test(line.trim()) ? 'always' : 'no';
}
