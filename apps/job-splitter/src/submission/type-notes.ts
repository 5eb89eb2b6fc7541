import { formatExactJson } from '@das/input';
import type { CheckedSubmission } from './checked-submission.js';
import { parseGrid } from './input/grid.js';
import type { ParamsSchema } from './params.js';

/** A parameter or a name of a grid, with its values as JSON. */
interface Named {
  readonly name: string;
  readonly values: readonly string[];
}

/** Matches a number that may be a version, whose last zero has a meaning. */
const mayBeVersion = /^[1-9]\d{0,3}\.[1-9]0$/;

/** Matches the JSON of a text that looks like a boolean. Both texts count as true in a condition. */
const booleanText = /^"(true|false)"$/i;

/** Matches the JSON of a list, a tuple or a dictionary that was typed as in Python, and has therefore become a text. */
const pythonCollection = /^"(\([^,]*,.*\)|\[.*\b(True|False|None)\b.*\]|\['.*'\]|\{[^:]*:.*\})"$/;

/** Returns notes for the values that a script probably gets with another type than the user means. A command gets the typed text. */
export function listTypeNotes(
  { command, params, input }: Pick<CheckedSubmission, 'command' | 'params' | 'input'>,
  declared: ParamsSchema | undefined,
): string[] {
  if (command !== undefined) return [];
  const axes = input !== undefined && 'grid' in input ? parseGrid(input.grid) : [];
  const all: Named[] = [
    ...Object.entries(params)
      .filter(([name]) => !hasDeclaredType(declared?.properties[name]))
      .map(([name, value]) => ({ name, values: [formatExactJson(value)] })),
    ...axes.map(({ name, sequences }) => ({ name, values: sequences.map(({ format }) => format(0)) })),
  ];
  return [describeVersion, describeBoolean, describeNone, describeCollection].flatMap(
    (describe) => all.map(describe).find((note) => note !== undefined) ?? [],
  );
}

const hasDeclaredType = ({
  type,
  enum: choices,
  default: fallback,
}: ParamsSchema['properties'][string] = {}): boolean => (type ?? choices ?? fallback ?? null) !== null;

function describeVersion({ values }: Named): string | undefined {
  const text = values.find((json) => mayBeVersion.test(json));
  return text && `the script gets ${text} as the number ${Number(text)}; for a text, write '"${text}"'`;
}

function describeBoolean({ name, values }: Named): string | undefined {
  const text = values.find((json) => booleanText.test(json));
  const hasOtherTexts = values.some((json) => !booleanText.test(json) && !['null', '"None"'].includes(json));
  const step = hasOtherTexts
    ? 'all values of a name have one type, so give booleans among texts as JSON lines with --input'
    : 'for booleans, write true and false';
  return text && `the script gets ${name} as the text ${text}; ${step}`;
}

const describeNone = ({ name, values }: Named): string | undefined =>
  values.includes('"None"') ? `the script gets ${name} as the text "None"; for None, write null` : undefined;

function describeCollection({ name, values }: Named): string | undefined {
  const text = values.find((json) => json.length <= 200 && pythonCollection.test(json));
  return (
    text &&
    `the script gets ${name} as the text ${text}; write a list or a dictionary as JSON, such as '[1,"a",true,null]'`
  );
}
