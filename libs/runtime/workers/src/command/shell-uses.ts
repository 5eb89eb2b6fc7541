/** Finds out how a shell uses the variables in a text. All knowledge about the grammar of the shell is in this file and in `unbash`. */
import { type Command, type SyntaxNode, forEachChild, parse } from 'unbash';
import { type Placeholder, printsArguments } from './placeholders.js';

/** The quotes around an expansion. `other` stands for backticks, here-documents and `${…}`, which have their own rules. */
export type Quoting = 'none' | 'double' | 'other';

export interface ShellUses {
  /** The variables that the shell expands in the form `${NAME}`, each with the use of its last expansion. */
  readonly expanded: ReadonlyMap<string, Placeholder['use']>;
  readonly quotings: ReadonlyMap<string, Quoting>;
  /** Those of the expanded variables that are inside another `${…}`. */
  readonly nested: ReadonlySet<string>;
  /** The variables that stand in the name of another one, as `B` in `$A${B}`. */
  readonly inNames: ReadonlySet<string>;
  /** The texts that the shell takes literally, for example in single quotes. Comments are omitted. */
  readonly literals: readonly string[];
  /** The texts in single quotes, with these quotes. */
  readonly singleQuoted: readonly string[];
  /** The texts that a second shell runs, as after `eval` or `sh -c`. */
  readonly scripts: readonly string[];
  /** True if the shell evaluates the value of a variable or the output of a command. Both can come from an item. */
  readonly evaluatesValues: boolean;
  /** The first syntax error. If there is one, the other fields are not reliable. */
  readonly error: string | undefined;
}

/** Operators of `[[ … ]]` that evaluate their operands. `-v` evaluates the subscript in a name such as `a[…]`. */
const evaluatingTests: ReadonlySet<string> = new Set(['-eq', '-ne', '-lt', '-le', '-gt', '-ge', '-v']);
/** Variables of bash that evaluate the values that are assigned to them. */
const integerVariables: ReadonlySet<string> = new Set(['RANDOM', 'SRANDOM', 'SECONDS', 'OPTIND', 'HISTCMD']);
const declarations: ReadonlySet<string> = new Set(['declare', 'local', 'typeset', 'readonly']);

/** Parses shell text without running it. */
export function findShellUses(text: string): ShellUses {
  const expanded = new Map<string, Placeholder['use']>();
  const nested = new Set<string>();
  const literals: string[] = [];
  const marked = new Map<SyntaxNode, Placeholder['use']>();
  let error: string | undefined;
  const root = parse(text);
  // The loop also visits the entries that it appends. Recursion would overflow the stack for a long expression.
  const queue: Array<readonly [SyntaxNode, isEvaluated: boolean, isNested: boolean]> = [[root, false, false]];
  for (const [node, inherited, isNested] of queue) {
    // A command inside arithmetic has ordinary words again: $(( $(wc -l < {}) + 1 )).
    const isEvaluated = node.type !== 'Script' && (inherited || marked.get(node) === 'integer');
    if (node.type === 'Script') error ??= node.errors?.[0]?.message;
    if (node.type === 'Command') for (const start of listArgumentStarts(node)) marked.set(start, 'argument');
    for (const evaluated of listEvaluated(node)) if (evaluated) marked.set(evaluated, 'integer');
    const { length } = queue;
    forEachChild(node, (child) => queue.push([child, isEvaluated, isNested || node.type === 'ParameterExpansion']));
    if (node.type === 'ParameterExpansion' && isNested) nested.add(node.parameter);
    if (node.type === 'ParameterExpansion')
      expanded.set(node.parameter, isEvaluated ? 'integer' : (marked.get(node) ?? 'text'));
    else if (queue.length === length && 'text' in node) literals.push(node.text);
  }
  const evaluatesValues = queue.some(
    ([node, inherited]) => (inherited || marked.get(node) === 'integer') && isVariable(node),
  );
  const scripts = queue.flatMap(([node]) => (node.type === 'Command' ? listScripts(node) : []));
  const singleQuoted = queue.flatMap(([node]) =>
    node.type === 'SingleQuoted' || node.type === 'AnsiCQuoted' ? node.text : [],
  );
  const inNames = new Set(queue.flatMap(([node]) => listInNames(node)));
  return {
    expanded,
    quotings: findQuotings(root),
    nested,
    inNames,
    literals,
    singleQuoted,
    scripts,
    evaluatesValues,
    error,
  };
}

/** Matches the beginning of `$A${B}`, `${A${B}}` and `$${B}`. */
const continuedName = /^\$(?:[A-Za-z_]\w*|\{\w*)?\$\{(\w+)\}/;

function listInNames(parent: SyntaxNode): string[] {
  const parts: SyntaxNode[] = [];
  forEachChild(parent, (child) => parts.push(child));
  return parts.flatMap((part, at) => {
    if (part.type !== 'SimpleExpansion' && part.type !== 'ParameterExpansion') return [];
    const next = parts[at + 1];
    return continuedName.exec(part.text + (next && 'text' in next ? next.text : ''))?.[1] ?? [];
  });
}

function findQuotings(root: SyntaxNode): Map<string, Quoting> {
  const quotings = new Map<string, Quoting>();
  const queue: Array<readonly [SyntaxNode, Quoting]> = [[root, 'none']];
  for (const [node, around] of queue) {
    if (node.type === 'ParameterExpansion') quotings.set(node.parameter, around);
    const inside = around === 'other' ? around : (findQuoting(node) ?? around);
    forEachChild(node, (child) => queue.push([child, inside]));
  }
  return quotings;
}

/** Returns the quoting that a node begins. */
function findQuoting(node: SyntaxNode): Quoting | undefined {
  if (node.type === 'CommandExpansion') return node.text.startsWith('$(') ? 'none' : 'other';
  if (node.type === 'DoubleQuoted') return 'double';
  return ['ParameterExpansion', 'HereDoc', 'LocaleString'].includes(node.type) ? 'other' : undefined;
}

/** The result only leads to a warning, so the names of the usual programs suffice. */
function listScripts({ name, args }: Command): string[] {
  const words = [name?.text ?? '', ...args.map(({ text }) => text)];
  const joined = words.findIndex((word) => /^(?:eval|ssh|trap)$/.test(word));
  if (joined >= 0) return [words.slice(joined + 1).join(' ')];
  const shell = words.findIndex((word) => /(?:^|\/)(?:ba|da|k|z)?sh$/.test(word));
  const flag = words.findIndex((word, at) => shell >= 0 && at > shell && /^-[abd-z]*c[a-z]*$/.test(word));
  return flag < 0 ? [] : words.slice(flag + 1, flag + 2);
}

/** Returns whether a node is more than a fixed number or an operator. */
function isVariable(node: SyntaxNode): boolean {
  const text = 'text' in node ? node.text : '';
  return /[A-Za-z_$`]/.test(node.type === 'ArithmeticWord' ? node.value : text);
}

/** Returns the nodes directly below `node` whose values the shell evaluates after it has expanded them. */
function listEvaluated(node: SyntaxNode): ReadonlyArray<SyntaxNode | undefined> {
  if (node.type === 'ArithmeticExpansion' || node.type === 'ArithmeticCommand') return [node.expression];
  if (node.type === 'ArithmeticFor') return [node.initialize, node.test, node.update];
  if (node.type === 'Slice') return [node.offset, node.length];
  if (node.type === 'ParameterExpansion') return [node.index];
  if (node.type === 'Assignment') return integerVariables.has(node.name) ? [node.index, node.value] : [node.index];
  if (node.type === 'ArrayValue') return node.elements.flatMap(({ parts = [] }) => listSubscriptParts(parts));
  if (node.type === 'TestBinary' && evaluatingTests.has(node.operator)) return [node.left, node.right];
  if (node.type === 'TestUnary' && evaluatingTests.has(node.operator)) return [node.operand];
  // If the word after `>&` is not a number, bash expands it a second time.
  if (node.type === 'Redirect' && node.operator === '>&') return [node.target];
  return node.type === 'Command' ? listEvaluatedArguments(node) : [];
}

/** Returns the parts of the subscript in an element of an array, such as `[1]=x`. */
function listSubscriptParts(parts: ReadonlyArray<SyntaxNode & { readonly text: string }>): readonly SyntaxNode[] {
  if (parts[0]?.text.startsWith('[') !== true) return [];
  return parts.slice(0, parts.findLastIndex(({ type, text }) => type === 'Literal' && /\]\+?=/.test(text)) + 1);
}

function listEvaluatedArguments({ name, args }: Command): readonly SyntaxNode[] {
  const texts = [name?.value, ...args.map((argument) => (argument.type === 'Word' ? argument.value : undefined))];
  const program = texts.find((text) => text !== 'builtin' && text !== 'command') ?? '';
  const hasOption = (pattern: RegExp): boolean => texts.some((text) => pattern.test(text ?? ''));
  if (program === 'let') return args;
  if (program === 'unset') return args.filter(({ text }) => /[[$]/.test(text));
  if (program === 'test' || program === '[') return args.filter((_, at) => texts[at] === '-v');
  if (!declarations.has(program)) return [];
  if (hasOption(/^-\w*[in]/)) return args;
  // If the value for an array is not written in parentheses, bash looks for them in the expanded value.
  const isExpandedAgain = (argument: Command['args'][number]): boolean =>
    argument.text.includes('$') && !(argument.type === 'Assignment' && argument.value?.type === 'ArrayValue');
  return hasOption(/^-\w*a/i) ? args.filter(isExpandedAgain) : [];
}

/** Returns the first part of each argument of a command. Looks into double quotes. */
function listArgumentStarts({ name, args }: Command): SyntaxNode[] {
  if (printsArguments(name?.value)) return [];
  return args.flatMap((argument) => {
    const first = argument.type === 'Word' ? argument.parts?.[0] : undefined;
    return (first?.type === 'DoubleQuoted' ? first.parts[0] : first) ?? [];
  });
}
