/** Replaces the placeholders in shell text by variables. An item never becomes shell text. The reasons are in ADR 29. */
import { type FieldUse, isPlaceholder, mayBeOther, numberPlaceholder, placeholderPattern } from '@das/contracts';
import type { ScriptSyntaxError } from '../ports/runtime.js';
import { type Placeholder, namePlaceholder } from './placeholders.js';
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
const candidatePattern = new RegExp(String.raw`\\.|\$[{$]|${placeholderPattern.source}`, 'gu');
const markerPattern = /DAS_MARKER_\d+/g;
/** Maximum number of placeholders. With this limit, the replaced text stays small enough to parse it at once. */
const placeholdersMax = 2_000;

/** A text in braces, and its position. */
interface Candidate {
  readonly text: string;
  readonly field: string;
  readonly modifier: string;
  readonly index: number;
}

const listCandidates = (source: string): Candidate[] =>
  [...source.matchAll(candidatePattern)].flatMap(({ 0: text, 1: field, 2: modifier = '', index }) =>
    field === undefined ? [] : [{ text, field, modifier, index }],
  );

/** Returns the names in braces in shell text, before it is known which of them are fields of the items. */
export function findShellFields(source: string): FieldUse[] {
  const all = listCandidates(source).filter(({ field }) => field !== '' && !isGroup(field));
  const certain = all.filter(({ field }) => !mayBeOther(field));
  if (certain.length > placeholdersMax)
    return certain.map(({ field, modifier }) => ({ name: field, modifier, kind: 'required' }));
  // Two unrelated braces can enclose a part of the syntax, as in `tr '{' "}"`. The text is then not valid without that part.
  const withAll = all.length > placeholdersMax ? undefined : findShellUses(mark(source, all));
  if (withAll !== undefined && withAll.error === undefined) return classify(source, all, withAll);
  const words = all.filter(({ text, field }) => text === numberPlaceholder || !hasShellSyntax(field));
  const named = words.length > placeholdersMax ? certain : words;
  return classify(source, named, findShellUses(mark(source, named)));
}

/** Returns whether the shell would read a part of a name as a quote or an operator. */
export const hasShellSyntax = (name: string): boolean => /["#&'();<>\\`|]/.test(name);

/** Returns whether a text in braces is a list of commands, as in `{ a; b; }`. */
const isGroup = (text: string): boolean => /^\s.*[\s;&]$/.test(text);

function classify(
  source: string,
  named: readonly Candidate[],
  { expanded, nested, literals }: ReturnType<typeof findShellUses>,
): FieldUse[] {
  const quoted = findMarkers(literals);
  const uses = named.flatMap(({ text, field: name, modifier, index }): FieldUse[] => {
    if (text === numberPlaceholder) return [];
    const marker = toMarker(index);
    if (quoted.has(marker)) return [{ name, modifier, kind: 'quoted' }];
    // In `{fd}>file`, bash assigns a file descriptor to a variable.
    const mayBeDescriptor = /[<>]/.test(source.charAt(index + text.length)) && !mayBeOther(name);
    if (mayBeDescriptor || nested.has(marker)) return [{ name, modifier, kind: 'optional' }];
    return expanded.has(marker) ? [{ name, modifier, kind: mayBeOther(name) ? 'possible' : 'required' }] : [];
  });
  // Users of other tools write `${NAME}` for a field. This is a mistake unless the text assigns the variable.
  const words = new Set(source.match(/(?<![\w${])\w+/g));
  const variables = [...expanded.keys()].filter((name) => !words.has(name) && source.includes(`\${${name}}`));
  return [...uses, ...variables.map((name) => ({ name, modifier: '', kind: 'quoted' as const }))];
}

/** Returns the template for shell text. The text need not be valid. Names in braces other than `fields` stay as they are. */
export function compileShell(source: string, fields: readonly string[] = []): ShellTemplate {
  const candidates = listCandidates(source).filter(({ field, modifier }) => isPlaceholder(field, modifier, fields));
  const unchanged = { text: source, variables: {}, notes: [] };
  if (candidates.length === 0) return unchanged;
  if (candidates.length > placeholdersMax)
    return { ...unchanged, fault: createFault(`the command has more than ${placeholdersMax} placeholders`) };
  const { expanded, literals, evaluatesValues, error } = findShellUses(mark(source, candidates));
  const variables: Record<string, Placeholder> = {};
  const text = replace(source, candidates, ({ text, field, modifier, index }) => {
    const use = expanded.get(toMarker(index));
    if (use === undefined) return text;
    const variable = addVariable(variables, {
      ...namePlaceholder(field, modifier, fields),
      use,
      mayBeEvaluated: evaluatesValues,
    });
    // This form is one unchanged word outside of quotes, in double quotes, in a pattern and in a here-document.
    return use === 'integer' ? `\${${variable}}` : `\${${variable}+"$${variable}"}`;
  });
  const quoted = findMarkers(literals);
  const first = candidates.find(({ field, index }) => !fields.includes(field) && quoted.has(toMarker(index)));
  const notes = first === undefined ? [] : [formatNote(first.text, source.slice(0, first.index).split('\n').length)];
  return { text, variables, notes, ...(error !== undefined && { fault: createFault(error) }) };
}

const toMarker = (position: number): string => `DAS_MARKER_${position}`;

const findMarkers = (texts: readonly string[]): Set<string> =>
  new Set(texts.flatMap((text) => text.match(markerPattern) ?? []));

/** Replaces each candidate by a variable of its own. The parser then shows where the shell would expand it, and how. */
const mark = (source: string, candidates: readonly Candidate[]): string =>
  replace(source, candidates, ({ index }) => `\${${toMarker(index)}}`);

function replace(source: string, candidates: readonly Candidate[], toText: (candidate: Candidate) => string): string {
  let [text, end] = ['', 0];
  for (const candidate of candidates) {
    text += source.slice(end, candidate.index) + toText(candidate);
    end = candidate.index + candidate.text.length;
  }
  return text + source.slice(end);
}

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
