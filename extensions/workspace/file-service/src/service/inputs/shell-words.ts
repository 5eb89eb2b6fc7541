/* Finds the words of shell text that can be paths, without running it. A word too many only costs time. */
import type { Variables } from '@das/contracts';
import { Minimatch } from 'minimatch';
import { type Command, type SyntaxNode, type Word, forEachChild, parse } from 'unbash';
import { type Piece, escapePattern, expandTilde, expandWord, unknown } from './expansions.js';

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

/** These programs read no folder, and often get one as an argument: `mkdir -p out`, `jq . a.json`, `cut -d .`. */
const ignoresFolders = /^(mkdir|jq|cut|tr|sort)$/;
/** These commands search the current folder, because they name no other. */
const readsOwnFolder = [
  /^(ls|du|tree|find)( -\S+| \d+)*$/,
  /^find -[a-z]/,
  /^grep(?=.* -[a-z]*r)( -\S+)* [^\s-]\S*( -\S+)*$/i,
];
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
  // `**` can match at any depth, so its whole folder counts.
  const { set } = new Minimatch(pattern.replace(/(?<![^/])\*\*(\/.*)?$/s, '.'), asInBash);
  return set.map((names) => toWord(text, names as PathName[], opensFolder));
}

function toWord(text: string, names: readonly PathName[], opensFolder: boolean): PathWord {
  const end = names.findIndex((name) => typeof name === 'string' && name.includes(unknown));
  const known = end < 0 ? names : names.slice(0, end);
  return { text: text.replaceAll(unknown, '…'), names: known, opensFolder: opensFolder && end < 0 };
}

/** Returns the possible paths of shell text. A word after `cd` also counts from that folder. @throws Error if it is too large. */
export function listShellWords(text: string, variables: Variables): PathWord[] {
  const words: PathWord[] = [];
  let folders: (readonly PathName[])[] = [[]];
  const locate = (word: PathWord): PathWord[] =>
    word.names[0] === '' ? [word] : folders.map((folder) => ({ ...word, names: [...folder, ...word.names] }));
  const visit = (node: SyntaxNode, parent?: SyntaxNode): void => {
    forEachChild(node, (child) => visit(child, node));
    words.push(...listImplied(node, variables).flatMap(locate));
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
  const whole = new Set([text, expandTilde(text.replace(optionName, ''), variables)].filter(Boolean));
  const pattern = toPattern(pieces);
  return [
    ...[...whole].map((one) => toPathWord(one, opensFolder)),
    ...(separators.test(text) || text.includes('*') ? listInnerWords(text, variables, opensFolder) : []),
    ...(pattern === undefined ? [] : listPatternWords(pattern, text, opensFolder)),
  ];
}

/** `out/$name` can be any file of `out`. Without a known beginning, a word could be any file at all, so it names none. */
function toPattern(pieces: readonly Piece[]): string | undefined {
  const pattern = pieces.map(({ text, isPattern }) => (isPattern ? text : escapePattern(text))).join('');
  const [beginning = '', ...rest] = pattern.split(unknown);
  if (rest.length > 0 && /[^./]/.test(beginning)) return [beginning, ...rest].join('*');
  return pieces.some(({ isPattern }) => isPattern) ? pattern : undefined;
}

/** Returns the paths in code and in settings. Programs expand patterns such as `*.txt` themselves. Two slashes begin the rest of a URL. */
const listInnerWords = (text: string, variables: Variables, opensFolder = true): PathWord[] =>
  [...new Set(text.split(separators))]
    .filter((one) => !/^[./]*$/.test(one))
    .map((one) => expandTilde(one.replace(/^\/\/(?!\/)/, ''), variables))
    .flatMap((one) =>
      /\*\.\w|\w\/\*/.test(one) ? listPatternWords(one, one, opensFolder) : toPathWord(one, opensFolder),
    );

/** Returns the paths that the shell text uses without a word for them. */
function listImplied(node: SyntaxNode, variables: Variables): PathWord[] {
  if (node.type === 'HereDocBody') {
    const pieces = expandWord({ parts: node.parts, text: '', value: node.text }, variables);
    return listInnerWords(pieces.map(({ text }) => text).join(''), variables);
  }
  if (node.type === 'ParameterExpansion' && node.operation && Object.hasOwn(variables, node.parameter))
    return listInnerWords(variables[node.parameter]!, variables);
  if (node.type !== 'Command') return [];
  const line = [node.name, ...node.args].map((word) => word?.text.replaceAll(/\s/g, '_')).join(' ');
  if (line === 'cd') return [toPathWord(expandTilde('~', variables))];
  return readsOwnFolder.some((pattern) => pattern.test(line)) ? [toPathWord('.')] : [];
}

/** Returns whether a second shell runs the word. */
function isScript(word: Word, { name, args }: Command): boolean {
  const at = args.indexOf(word);
  const [program, option] = [name, ...args].slice(0, at + 1).slice(-2);
  return (
    name?.value === 'eval' || (/(^|\/)(ba|da|k|z)?sh$/.test(program?.text ?? '') && /^-\w*c$/.test(option?.text ?? ''))
  );
}
