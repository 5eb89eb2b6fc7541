import type { ScriptFailure } from './failures.js';

/** The code that a worker runs, and the files that it sees. */
export interface FileView {
  /** The text of the script or the command. */
  readonly text: string;
  /** The paths of `--read` and `--write`. Undefined without a sandbox, where a worker sees all files. */
  readonly shown: ReadonlyArray<{ readonly as: string; readonly isWritable: boolean }> | undefined;
  /** The worker's own folder, as the worker sees it. */
  readonly own: string;
  /** The folder with the code of the job, if it has one. */
  readonly code?: string | undefined;
  readonly fileColumns?: readonly string[] | undefined;
}

const reason = '(no such file or directory|directory nonexistent|permission denied|read-only file system)';
/** The reason before the path, as Python and Node.js report it. */
const reasonFirst = new RegExp(`${reason}(?::|, \\w+) ['"]([^'"]+)['"]`, 'i');
/** The path before the reason, as most programs report it: `cat: /a: …`, `ls: cannot access '/a': …`, `cannot create /a: …`. */
const reasonLast = new RegExp(`: ${reason}`, 'i');
const openingQuotes: Readonly<Record<string, string>> = { "'": "'", '"': '"', '’': '‘' };
/** An error does not say whether a file was opened for writing. These words in the failing lines suggest it. */
const writing =
  /,\s*(?:mode=)?['"][wax][bt+]*['"]|open\(['"][wax]b?['"]\)|\b(?:write_?(?:text|bytes|file)|appendFile|createWriteStream|mkdir|makedirs|save\w*\(|to_(?:csv|json|parquet)|cannot (?:create|touch)|tee:)/i;
/** Folders that a node may refuse as a whole: its own ones, and homes. */
const tooWide = /^(?:|~|\/tmp|\/root|\/home\/[^/]+)$/;

const isInside = (path: string, folder: string): boolean => `${path}/`.startsWith(`${folder}/`);

/** Returns a path as one word of a shell. A leading `~/` stays outside of the quotes, so that the shell expands it. */
function quote(path: string): string {
  if (!/[^\w/.@%+=:,~-]/.test(path)) return path;
  const home = path.startsWith('~/') ? '~/' : '';
  return `${home}'${path.slice(home.length).replaceAll("'", String.raw`'\''`)}'`;
}

/** Adds the option that helps to a failure about a path, unless it has a hint. Reads its text, so that it works for all languages. */
export function addFileHint(failure: ScriptFailure, view: FileView): ScriptFailure {
  if (failure.hint !== undefined) return failure;
  const [, firstReason, lastPath] = reasonFirst.exec(failure.message) ?? [];
  const last = reasonLast.exec(failure.message);
  const path = lastPath ?? (last && findLastPath(failure.message.slice(0, last.index)));
  const why = firstReason ?? last?.[1];
  if (!path || why === undefined || path.length > 300) return failure;
  const said = `${failure.message}\n${failure.traceback ?? ''}`;
  const isWrite = /read-only/i.test(why) || writing.test(said) || isRedirectedTo(path, view.text);
  const hint = explainPath(
    path,
    { isMissing: /^(no such|directory)/i.test(why), isWrite, said, item: failure.itemText },
    view,
  );
  return hint === undefined ? failure : { ...failure, hint };
}

/** Returns the path with which the text ends. Shells print it without quotes, even if it contains spaces. */
function findLastPath(text: string): string {
  const line = text.slice(text.lastIndexOf('\n') + 1);
  const opening = openingQuotes[line.at(-1) ?? ''];
  if (opening !== undefined) return line.slice(line.lastIndexOf(opening, line.length - 2) + 1, -1);
  const rest = line.split(': ').at(-1) ?? '';
  if (!/^(?:can(?:not|'t)|could(?: not|n't)|failed|unable|error)\b/i.test(rest)) return rest;
  return rest.slice((rest.includes(' /') ? rest.indexOf(' /') : rest.lastIndexOf(' ')) + 1);
}

/** Returns true if shell text sends output to the folder of `path`, with `>`, `-o` or `--output`. */
function isRedirectedTo(path: string, text: string): boolean {
  const targets = [
    ...text.matchAll(/(?:(?<![=-])>|\s--out(?:put)?[\s=]|\s-o\s)\s*['"]?(?:~|\$HOME)?([^\s'"{$>/=]*\/[^\s'"{$]*)/g),
  ];
  return targets.some(
    ([, start = '']) => start.length > 1 && (start.startsWith('/') ? path.includes(start) : path.startsWith(start)),
  );
}

interface Access {
  readonly isMissing: boolean;
  readonly isWrite: boolean;
  /** The message and the traceback. */
  readonly said: string;
  /** The JSON text of the item. Its end can be missing. */
  readonly item: string | undefined;
}

function explainPath(given: string, access: Access, view: FileView): string | undefined {
  const { isMissing, isWrite } = access;
  const isInCode = view.code !== undefined && isInside(given, view.code);
  if (isInCode || !given.startsWith('/')) {
    const name = isInCode ? given.slice(`${view.code}/`.length) : given;
    if (isMissing) return explainRelativePath(name, access, view);
    return isWrite && view.code !== undefined
      ? 'included files and folders are read-only: write to a path that is not among them'
      : undefined;
  }
  if (view.shown === undefined) return undefined;
  const path = toUserPath(given, view);
  const holders = view.shown.filter(({ as }) => isInside(given, as) || isInHome(path, as));
  const [holder] = holders;
  if (holder === undefined) return path === undefined ? undefined : suggestOption(path, access);
  if (isMissing) return `the job sees ${holder.as}, but this path does not exist there on the node`;
  if (isWrite && !holders.some(({ isWritable }) => isWritable))
    return `the job may only read this folder: --write ${quote(holder.as)}`;
  return `the user of the script lacks the permission; on a node that runs as root, this is not root: chmod -R o+${isWrite ? 'rwX' : 'rX'} ${quote(holder.as)}`;
}

function explainRelativePath(name: string, { isWrite, item }: Access, view: FileView): string {
  const parts = name.replace(/^\.\//, '').split('/');
  for (const { as } of view.shown ?? []) {
    const end = parts.findLastIndex((_, at) => as.endsWith(`/${parts.slice(0, at + 1).join('/')}`));
    if (end >= 0)
      return `each worker has its own working directory, so use the full path: ${quote([as, ...parts.slice(end + 1)].join('/'))}`;
  }
  if (isWrite)
    return `each worker has its own working directory, so the job must create the folder ${quote(parts.slice(0, -1).join('/') || name)} first; --output-dir DIR returns the files`;
  const columns = findFileColumns(name, item, view);
  return columns === undefined
    ? `the job has only the files that are sent with it: --include ${quote(name)}`
    : `the item names a file that was not sent: use --include ${quote(name)}, or for the files of a table --file-columns ${quote(columns.join(','))}`;
}

/** Returns the fields of an item that seem to name files, if one of them is `name`. Paired files have the same ending. */
function findFileColumns(name: string, item: string | undefined, { fileColumns = [] }: FileView): string[] | undefined {
  const fields = [...(item ?? '').matchAll(/"([^"]+)":\s*"([^"]*)"/g)];
  if (!fields.some(([, , value]) => value === name)) return undefined;
  const ending = /\.\w+$/.exec(name)?.[0] ?? name;
  const similar = fields.flatMap(([, column = '', value = '']) => (value.endsWith(ending) ? [column] : []));
  return [...new Set([...fileColumns, ...similar])];
}

/** Returns true if a path like `~/a/b` is in a folder like `/home/me/a`. */
const isInHome = (path: string | undefined, folder: string): boolean =>
  path?.startsWith('~/') === true &&
  path.split('/').some((_, end, parts) => end > 0 && folder.endsWith(`/${parts.slice(1, end + 1).join('/')}`));

/** Returns the path that the script meant: `~` leads to the worker's own folder. Undefined for other files of the worker. */
function toUserPath(path: string, { own, text }: FileView): string | undefined {
  if (/^\/(?:proc|sys|dev|files|output|packages)(?:\/|$)/.test(path)) return undefined;
  if (!isInside(path, own)) return path;
  const inner = path.slice(own.length);
  if (inner.startsWith('/.das-home/')) return inner.replace('/.das-home', '~');
  const [, first] = inner.split('/');
  if (text.includes(`${own}/${first}`)) return path;
  return /~['"/]|\bhome(?:dir)?\(\)|\bHOME\b/.test(text) ? `~${inner}` : undefined;
}

function suggestOption(path: string, { isWrite, said }: Access): string {
  const parent = path.slice(0, path.lastIndexOf('/'));
  const isFolder = /\b(?:mkdir|makedirs|listdir|scandir|iterdir|chdir|opendir)|cannot create directory/.test(said);
  // A call that creates several folders fails at the first one, but its line names the last one.
  const named = said.split(/['"]/).find((text) => text.startsWith(`${path}/`) && !/[\n{%]/.test(text));
  const isNarrow = tooWide.test(parent) && !isWrite;
  const folder = isFolder ? (named ?? path) : isNarrow ? path : parent;
  if (folder === '' || folder === '/tmp')
    return 'scripts write temporary files to their own folder, which TMPDIR names';
  return `a job sees only the folders of the nodes that it requests: --${isWrite ? 'write' : 'read'} ${quote(folder)}`;
}
