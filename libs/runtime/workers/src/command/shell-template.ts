/** Replaces the placeholders in shell text by variables. An item never becomes shell text. The reasons are in ADR 24. */
import {
  type FieldUse,
  type FoundPlaceholder,
  type PlaceholderRules,
  findPlaceholders,
  mayBeOther,
  runPlaceholders,
  shellBracePattern,
} from '@das/contracts/parallel';
import type { ScriptSyntaxError } from '../ports/script.js';
import { type Group, type Slot, formatGroup, groupPieces } from './groups.js';
import { explainName, findBase } from './joined-text.js';
import type { Placeholder } from './placeholders.js';
import { findShellUses } from './shell-uses.js';

export interface ShellTemplate {
  /** The text for the shell. It has the same lines as the original. */
  readonly text: string;
  /** The same text in parts. */
  readonly groups: readonly Group[];
  /** The environment variables that the text needs. */
  readonly variables: Readonly<Record<string, Placeholder>>;
  /** Messages for the user about placeholders that were not replaced. */
  readonly notes: readonly string[];
  /** The reason why the text must not run. */
  readonly fault?: ScriptSyntaxError;
  /** True if the fault is the position of a placeholder. Only the shell of a node can explain a syntax error. */
  readonly isMisused?: boolean;
}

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
  [...source.matchAll(shellBracePattern)].flatMap(({ 0: text, 1: field, 2: modifier = '', index }) =>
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
  const words = all.filter(({ field }) => runPlaceholders.includes(field) || !hasShellSyntax(field));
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
    if (runPlaceholders.includes(name + modifier)) return [];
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

/** Returns the template for shell text. The text need not be valid. Unknown names in braces stay as they are. */
export function compileShell(given: string, rules: PlaceholderRules = {}): ShellTemplate {
  const all = findPlaceholders(given, rules, 'shell');
  const unchanged = { text: given, groups: [[given]], variables: {}, notes: [] };
  if (all.length === 0) return unchanged;
  if (all.length > placeholdersMax)
    return { ...unchanged, fault: createFault(`the command has more than ${placeholdersMax} placeholders`) };
  const [source, found] = rules.values === undefined ? [given, all] : leaveSingleQuotes(given, all);
  const uses = findShellUses(mark(source, found));
  const variables: Record<string, Placeholder> = {};
  const pieces = cutPieces(source, found, (one) => createSlot(source, one, uses, variables));
  const { repeats = false, count = Infinity } = rules.values ?? {};
  const { groups, hasCutWord } = groupPieces(pieces, repeats && count > 1);
  const quoted = findMarkers(uses.literals);
  const first = found.find(({ field, index }) => field === undefined && quoted.has(toMarker(index)));
  const notes = first === undefined ? [] : [formatNote(first.text, source.slice(0, first.index).split('\n').length)];
  const inName = found.find(({ index }) => uses.inNames.has(toMarker(index)));
  const misuse = inName ? explainName(source, inName) : hasCutWord ? cutWordMessage : undefined;
  const error = uses.error ?? misuse;
  return {
    text: formatGroup(pieces),
    groups,
    variables,
    notes,
    ...(error !== undefined && { fault: createFault(error), isMisused: uses.error === undefined }),
  };
}

const cutWordMessage =
  '-X, -N and -L repeat the word around a placeholder, but this word has a space, an operator or an unpaired quote in it; ' +
  'put that part into a variable, as in d="my dir"; ls "$d"/{}, and omit -q';

/** Ends the single quotes before each placeholder, and begins them again after it. A field keeps its quotes, because `jq '{a}'` needs them. */
function leaveSingleQuotes(source: string, found: readonly FoundPlaceholder[]): [string, FoundPlaceholder[]] {
  const quotes = findShellUses(mark(source, found)).singleQuoted;
  const openings = new Map(
    quotes.flatMap((text) => [...findMarkers([text])].map((marker) => [marker, text.startsWith('$') ? "$'" : "'"])),
  );
  const moved: FoundPlaceholder[] = [];
  let added = 0;
  const pieces = cutPieces(source, found, (one) => {
    const opening = one.field === undefined ? openings.get(toMarker(one.index)) : undefined;
    moved.push({ ...one, index: one.index + added + Number(opening !== undefined) });
    added += opening === undefined ? 0 : opening.length + 1;
    return opening === undefined ? one.text : `'${one.text}${opening}`;
  });
  return [pieces.join(''), moved];
}

/** Returns the text of the placeholder if the shell would not expand a variable in its place. */
function createSlot(
  source: string,
  { text, index, ...meaning }: FoundPlaceholder,
  { expanded, quotings, scripts, evaluatesValues }: ReturnType<typeof findShellUses>,
  variables: Record<string, Placeholder>,
): Slot | string {
  const marker = toMarker(index);
  const use = expanded.get(marker);
  const quoting = quotings.get(marker) ?? 'other';
  if (use === undefined) return text;
  const isInSequence = source.endsWith('..', index) || source.startsWith('..', index + text.length);
  const placeholder = {
    ...meaning,
    use: use === 'text' && quoting === 'none' && isInSequence ? 'bound' : use,
    mayBeEvaluated: evaluatesValues,
    ...(use === 'integer' && { base: findBase(source, index) }),
  } as const;
  // In `sh -c {}`, the item is meant as a command.
  const isPart = (script: string): boolean => script.replaceAll(/['"]/g, '') !== `\${${marker}}`;
  const isInScript = scripts.some((script) => script.includes(`{${marker}}`) && isPart(script));
  return { placeholder, variable: addVariable(variables, placeholder), quoting, isInScript };
}

const toMarker = (position: number): string => `DAS_MARKER_${position}`;

const findMarkers = (texts: readonly string[]): Set<string> =>
  new Set(texts.flatMap((text) => text.match(markerPattern) ?? []));

/** Replaces each candidate by a variable of its own. The parser then shows where the shell would expand it, and how. */
const mark = (source: string, candidates: readonly Occurrence[]): string =>
  cutPieces(source, candidates, ({ index }) => `\${${toMarker(index)}}`).join('');

type Occurrence = Pick<Candidate, 'text' | 'index'>;

/** Returns the texts between the occurrences, and a piece for each of them. */
function cutPieces<Found extends Occurrence, Piece>(
  source: string,
  found: readonly Found[],
  toPiece: (one: Found) => Piece,
): Array<string | Piece> {
  const pieces: Array<string | Piece> = [];
  let end = 0;
  for (const one of found) {
    pieces.push(source.slice(end, one.index), toPiece(one));
    end = one.index + one.text.length;
  }
  return [...pieces, source.slice(end)];
}

/** Returns the name of the variable for a placeholder. Equal placeholders share one, because the size of the environment is limited. */
function addVariable(variables: Record<string, Placeholder>, placeholder: Placeholder): string {
  const known = Object.entries(variables);
  const equal = known.find(([, other]) => JSON.stringify(other) === JSON.stringify(placeholder));
  const variable = equal?.[0] ?? `DAS_V${known.length}`;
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
