/* Finds the words of shell text that can be paths, without running it. A word too many only costs time. */
import { decodeExactly } from '@das/bundles';
import type { Variables } from '@das/contracts';
import { Minimatch } from 'minimatch';
import { type Command, type SyntaxNode, type Word, type WordPart, forEachChild, parse } from 'unbash';

/** One name of a path, or the pattern for it. */
export type PathName = string | Pick<RegExp, 'test'>;

export interface PathWord {
  /** The word after the expansion of `~` and of variables. */
  readonly text: string;
  /** The first name of an absolute path is empty. */
  readonly names: readonly PathName[];
  /** Whether a folder with this name is needed with its content. */
  readonly opensFolder: boolean;
}

/** Stands for a text that only the running shell knows. No word contains it. */
const unknown = '\0';
/** These programs read no folder, and often get one as an argument: `mkdir -p out`, `jq . a.json`, `cut -d .`. */
const ignoresFolders = /^(mkdir|jq|cut|tr|sort)$/;
const optionName = /^-?-?[\w-]+=|^-[A-Za-z]|^@/;
/** These characters surround a path within a word, as in `subtitles=a.srt:si=0` and `open('a.txt')`. */
const separators = /[\s=,:;'"()<>|&[\]]+/;
const asInBash = { noglobstar: true, nonegate: true, nocomment: true, optimizationLevel: 0, braceExpandMax: 10_000 };
/** Each `cd` doubles the folders from which a word can count. */
const foldersMax = 16;

/** Returns the word for a path without patterns. Only its folders before an unknown text count. */
export const toPathWord = (text: string, opensFolder = true): PathWord => toWord(text, text.split('/'), opensFolder);

/** Returns one word for each alternative of a pattern. @throws Error if it is too large. */
export function listPatternWords(pattern: string, text = pattern, opensFolder = true): PathWord[] {
  const { set } = new Minimatch(pattern, asInBash);
  return set.map((names) => toWord(text, names as PathName[], opensFolder));
}

function toWord(text: string, names: readonly PathName[], opensFolder: boolean): PathWord {
  const end = names.findIndex((name) => typeof name === 'string' && name.includes(unknown));
  if (end < 0) return { text, names, opensFolder };
  return { text: text.replaceAll(unknown, '…'), names: names.slice(0, end), opensFolder: false };
}

/** Returns the possible paths of shell text. A word after `cd` also counts from that folder. @throws Error if it is too large. */
export function listShellWords(text: string, variables: Variables): PathWord[] {
  const words: PathWord[] = [];
  let folders: (readonly PathName[])[] = [[]];
  const locate = (word: PathWord): PathWord[] =>
    word.names[0] === '' ? [word] : folders.map((folder) => ({ ...word, names: [...folder, ...word.names] }));
  const visit = (node: SyntaxNode, parent?: SyntaxNode): void => {
    forEachChild(node, (child) => visit(child, node));
    if (node.type !== 'Word') return;
    const command = parent?.type === 'Command' ? parent : undefined;
    const found = readWord(node, command, variables).flatMap(locate);
    words.push(...found);
    if (/^(cd|pushd)$/.test(command?.name?.value ?? ''))
      folders = [...folders, ...found.map(({ names }) => names)].slice(0, foldersMax);
  };
  visit(parse(text));
  return words;
}

function readWord(word: Word, command: Command | undefined, variables: Variables): PathWord[] {
  const pieces = expandWord(word, variables);
  const text = pieces.map((piece) => piece.text).join('');
  // The shell searches PATH for a program without a slash.
  if (text === '' || (word === command?.name && !text.includes('/'))) return [];
  if (command !== undefined && isScript(word, command)) return listShellWords(text, variables);
  const opensFolder = !ignoresFolders.test(command?.name?.value ?? '');
  const pattern = pieces.map((piece) => (piece.isPattern ? piece.text : escapePattern(piece.text))).join('');
  const whole = new Set([text, expandTilde(text.replace(optionName, ''), variables)].filter(Boolean));
  const inner = text.split(separators).filter((one) => !whole.has(one) && !/^[./]*$|^\/\/[^/]/.test(one));
  return [
    ...[...whole].map((one) => toPathWord(one, opensFolder)),
    ...inner.map((one) => toPathWord(expandTilde(one, variables), false)),
    ...(pieces.some(({ isPattern }) => isPattern) ? listPatternWords(pattern, text, opensFolder) : []),
  ];
}

/** Returns whether a second shell runs the word. */
function isScript(word: Word, { name, args }: Command): boolean {
  const at = args.indexOf(word);
  const [program, option] = [name, ...args].slice(0, at + 1).slice(-2);
  return (
    name?.value === 'eval' || (/(^|\/)(ba|da|k|z)?sh$/.test(program?.text ?? '') && /^-\w*c$/.test(option?.text ?? ''))
  );
}

interface Piece {
  readonly text: string;
  readonly isPattern?: boolean;
}

function expandWord({ parts, value, text }: Word, variables: Variables): Piece[] {
  const pieces = parts?.flatMap((part) => expandPart(part, variables)) ?? [{ text: value }];
  const [first, ...rest] = pieces;
  return first && text.startsWith('~') ? [{ text: expandTilde(first.text, variables) }, ...rest] : pieces;
}

function expandPart(part: WordPart, variables: Variables): Piece[] {
  const read = (name: string): string => (Object.hasOwn(variables, name) ? variables[name]! : unknown);
  switch (part.type) {
    case 'Literal':
    case 'SingleQuoted':
    case 'AnsiCQuoted':
      return [{ text: part.type === 'AnsiCQuoted' ? decodeBytes(part.text, part.value) : part.value }];
    case 'DoubleQuoted':
    case 'LocaleString':
      return part.parts.flatMap((inner) => expandPart(inner, variables));
    case 'Glob':
    case 'ExtendedGlob':
    case 'BraceExpansion':
      return [{ text: part.text, isPattern: true }];
    case 'SimpleExpansion':
      return [{ text: read(part.text.slice(1)) }];
    case 'ParameterExpansion':
      return [{ text: /^\$\{\w+(\}|:?[-=?])/.test(part.text) ? read(part.parameter) : unknown }];
    default:
      return [{ text: unknown }];
  }
}

/** In `$'\xe4'`, the escape is a byte, but the parser takes it for a character. The values of items have no other escapes. */
function decodeBytes(text: string, value: string): string {
  if (/\\[^x]/.test(text)) return value;
  const decode = (escapes: string): string => decodeExactly(Buffer.from(escapes.replaceAll('\\x', ''), 'hex'));
  return text.slice(2, -1).replaceAll(/(?:\\x[\da-f]{2})+/gi, decode);
}

const expandTilde = (text: string, { HOME = unknown }: Variables): string => text.replace(/^~(?=\/|$)/, () => HOME);

const escapePattern = (text: string): string => text.replaceAll(/[*?[\]{}(),\\]/g, '\\$&');
