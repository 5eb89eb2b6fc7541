/** Replaces the placeholders in shell text by variables. An item never becomes shell text. The reasons are in ADR 29. */
import type { ScriptSyntaxError } from '../ports/runtime.js';
import { type Placeholder, placeholderPattern } from './placeholders.js';
import { findShellUses } from './shell-uses.js';

export interface ShellTemplate {
  /** The text for the shell. It has the same lines as the original. */
  readonly text: string;
  /** The environment variables that the text needs. */
  readonly variables: Readonly<Record<string, Placeholder>>;
  /** Messages for the user about placeholders that were not replaced. */
  readonly notes: readonly string[];
  /** The reason why the text must not run. */
  readonly fault?: ScriptSyntaxError;
}

/** Also matches `\{`, `${` and the pairs that cancel them (`\\`, `\$`, `$$`), because such a brace does not begin a placeholder. */
const candidatePattern = new RegExp(String.raw`\\.|\$[{$]|${placeholderPattern.source}`, 'g');
const markerPattern = /DAS_MARKER_\d+/g;
/** Maximum number of placeholders. With this limit, the replaced text stays small enough to parse it at once. */
const placeholdersMax = 2_000;

/** Returns the template for shell text. The text need not be valid. */
export function compileShell(source: string): ShellTemplate {
  const candidates = [...source.matchAll(candidatePattern)].filter((match) => match[1] !== undefined);
  const unchanged = { text: source, variables: {}, notes: [] };
  if (candidates.length === 0) return unchanged;
  if (candidates.length > placeholdersMax)
    return { ...unchanged, fault: createFault(`the command has more than ${placeholdersMax} placeholders`) };
  // Each placeholder becomes a variable of its own. The parser then shows where the shell would expand it, and how.
  const { expanded, literals, evaluatesValues, error } = findShellUses(
    replace(source, (_, at) => `\${${toMarker(at)}}`),
  );
  const variables: Record<string, Placeholder> = {};
  const text = replace(source, (name, at) => {
    const use = expanded.get(toMarker(at));
    if (use === undefined) return `{${name}}`;
    const variable = addVariable(variables, { name, use, mayBeEvaluated: evaluatesValues });
    // This form is one unchanged word outside of quotes, in double quotes, in a pattern and in a here-document.
    return use === 'integer' ? `\${${variable}}` : `\${${variable}+"$${variable}"}`;
  });
  const quoted = new Set(literals.flatMap((literal) => literal.match(markerPattern) ?? []));
  const first = candidates.find(({ index }) => quoted.has(toMarker(index)));
  const notes = first === undefined ? [] : [formatNote(first[0], source.slice(0, first.index).split('\n').length)];
  return { text, variables, notes, ...(error !== undefined && { fault: createFault(error) }) };
}

const toMarker = (position: number): string => `DAS_MARKER_${position}`;

const replace = (source: string, toText: (name: string, position: number) => string): string =>
  source.replaceAll(candidatePattern, (match, name: string | undefined, position: number) =>
    name === undefined ? match : toText(name, position),
  );

/** Returns the name of the variable for a placeholder. Equal placeholders share one, because the size of the environment is limited. */
function addVariable(variables: Record<string, Placeholder>, placeholder: Placeholder): string {
  const known = Object.entries(variables);
  const equal = known.find(([, { name, use }]) => name === placeholder.name && use === placeholder.use);
  const variable = equal?.[0] ?? `DAS_VALUE_${known.length}`;
  variables[variable] = placeholder;
  return variable;
}

const formatNote = (placeholder: string, line: number): string =>
  `${placeholder} in line ${line} is not replaced, because it is in single quotes or in a quoted here-document. ` +
  `If you want its value, pass it as an argument outside of the quotes, as in sh -c 'echo "$1"' sh ${placeholder}`;

const createFault = (message: string): ScriptSyntaxError => ({
  line: 1,
  column: 1,
  text: '',
  message: message.slice(0, 1_000),
});
