import { formatExactJson } from '@das/input';
import type { CheckedSubmission } from '../checked-submission.js';
import { parseGrid } from '../input/grid.js';
import type { ParamsSchema } from './params.js';

/** Matches a number that may be a version, whose last zero has a meaning. */
const mayBeVersion = /^[1-9]\d{0,3}\.[1-9]0$/;

/** Returns a note if a script gets a value such as 3.10 as a number, and nothing declares its type. A command gets the typed text. */
export function listNumberNotes(
  { command, params, input }: CheckedSubmission,
  declared: ParamsSchema | undefined,
): string[] {
  if (command !== undefined) return [];
  const axes = input !== undefined && 'grid' in input ? parseGrid(input.grid) : [];
  const values = [
    ...Object.values(declared === undefined ? params : {}).map(formatExactJson),
    ...axes.flatMap(({ sequences }) => sequences.map(({ format }) => format(0))),
  ];
  const text = values.find((json) => mayBeVersion.test(json));
  return text === undefined
    ? []
    : [`the script gets ${text} as the number ${Number(text)}; for a text, write '"${text}"'`];
}
