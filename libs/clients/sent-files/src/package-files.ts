/* Selects the files of one npm package. No import has asked for most of them, so the rules for unnamed files apply (ADR 30). */
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { defaultRules, ignoreFile, mapPaced, yieldIfDue } from '@das/bundles';
import { UsageError, tryOr, listAncestors } from '@das/kernel';
import { hasSecretName, isCredentialFile, isOwnerOnly, toInodeKey } from '@das/private-files';
import ignore from 'ignore';
import { listSpecifiers } from './specifiers.js';

/** An entry of a package that is no folder. */
interface Entry {
  readonly path: string;
  readonly isFile: boolean;
}

/** The other default rules, such as `venv`, can match the code of a package. */
const hiddenNames: ReadonlySet<string> = new Set(defaultRules.filter((name) => name.startsWith('.')));
/** No code reads the settings and caches of these development tools, so a linked package is complete without them. */
const toolPattern =
  /(^|\/)\.(git(attributes|hub|ignore|keep|modules)|gitlab-ci\.yml|keep|npm(ignore|rc)|yarn(rc.*)?|nvmrc|node-version|tool-versions|dockerignore|editorconfig|(eslint|prettier|stylelint|oxlint|oxfmt|markdownlint)[^/]*|((lib|spec)\.)?swcrc|(babel|browserslist|mocha|nyc|lintstaged|release)rc[^/]*|husky|changeset|turbo|nx|cache|nyc_output|storybook|devcontainer|[^/]*tsbuildinfo|env\.(example|sample|template|dist))(\/|$)/;
/** Maximum number of files that a message names. */
const shownMax = 5;

/**
 * Returns the files of the package in the real folder `root`, without its dependencies, which are placed separately. The paths are relative
 * to it. Follows no link. @throws UsageError if a file of a linked package needs a decision; file system errors.
 */
export async function listPackageFiles(root: string): Promise<string[]> {
  const entries = await mapPaced(listEntries(root, ''), (entry) => entry);
  const files = entries.flatMap(({ path, isFile }) => (isFile ? path : []));
  if (!root.includes('/node_modules/')) return selectLinkedFiles(root, entries, files);
  // Package managers also install a copy of a local folder, with all its files. But the modes and the content of an installed package are
  // no sign of a secret: the umask can be 077, and tests contain keys.
  const sent = await mapPaced(files, (path) => (hasSecretName(path) || hiddenNames.has(basename(path)) ? [] : path));
  return sent.flat();
}

/** A linked package is a project of the user. Its code can need a private file, so such a file is neither sent nor omitted by itself. */
async function selectLinkedFiles(root: string, entries: readonly Entry[], files: readonly string[]): Promise<string[]> {
  const findRule = readIgnoreRules(root);
  const identify = (path: string) => tryOr(() => toInodeKey(statSync(join(root, path), { bigint: true })), path);
  // An environment file can be a link, or have a hard link, with any name.
  const secrets = new Set(entries.filter(({ path }) => hasSecretName(path)).map(({ path }) => identify(path)));
  const wanted = files.filter(
    (path) => findRule(path) !== 'omit' && (hasSecretName(path) || !hiddenNames.has(basename(path))),
  );
  const isVisible = await createImportTest(root, wanted);
  const sent: string[] = [];
  const undecided: string[] = [];
  for (const path of wanted) {
    await yieldIfDue();
    const isChosen = findRule(path) === 'send';
    if (!isChosen && !isVisible(path) && toolPattern.test(path)) continue;
    const isSecret = hasSecretName(path) || secrets.has(identify(path));
    (!isSecret && (isChosen || (isVisible(path) && !isPrivate(root, path))) ? sent : undecided).push(path);
  }
  if (undecided.length > 0) throw refuseUndecided(root, undecided);
  return sent;
}

/** Returns a test for the files that are not hidden, or whose hidden file or folder the code or the `package.json` of the package imports. */
async function createImportTest(root: string, files: readonly string[]): Promise<(path: string) => boolean> {
  const findHidden = (path: string): string | undefined => /^(.*\/)?\.[^/]+/.exec(path)?.[0];
  const imported = new Set<string>();
  const isVisible = (path: string): boolean => {
    const hidden = findHidden(path);
    return hidden === undefined || imported.has(hidden) || imported.has(hidden.replace(/\.([cm]?[jt]s|json)$/, ''));
  };
  const unread = new Set(
    files.every(isVisible) ? [] : files.filter((path) => /\.[cm]?[jt]s$|^package\.json$/.test(path)),
  );
  for (let next; (next = [...unread].filter(isVisible)).length > 0;)
    for (const path of next) {
      await yieldIfDue();
      unread.delete(path);
      for (const specifier of listLocalSpecifiers(path, readFileSync(join(root, path), 'utf8')))
        imported.add(findHidden(join(dirname(path), specifier)) ?? '');
    }
  return isVisible;
}

function listLocalSpecifiers(path: string, text: string): string[] {
  if (path !== 'package.json') return listSpecifiers(text).filter((specifier) => /^\.\.?\//.test(specifier));
  const { main, exports, imports } = Object(tryOr((): unknown => JSON.parse(text), undefined)) as Record<
    string,
    unknown
  >;
  return [...JSON.stringify([main, exports, imports]).matchAll(/"([^"]+)"(?!:)/g)].map(([, target]) => target!);
}

function* listEntries(root: string, below: string): Generator<Entry> {
  for (const entry of readdirSync(join(root, below), { withFileTypes: true })) {
    const path = below === '' ? entry.name : `${below}/${entry.name}`;
    if (!entry.isDirectory()) yield { path, isFile: entry.isFile() };
    else if (path !== 'node_modules' && !hiddenNames.has(entry.name)) yield* listEntries(root, path);
  }
}

/** The mode of `root` does not count, because the user's code imports that folder. */
function isPrivate(root: string, path: string): boolean {
  for (let part = path; part !== '.'; part = dirname(part)) if (isOwnerOnly(statSync(join(root, part)))) return true;
  return isCredentialFile(join(root, path));
}

/** Returns what the `.dasignore` of the package says about a path, or the one in a folder above it, such as a monorepo. */
export function readIgnoreRules(root: string): (path: string) => 'omit' | 'send' | undefined {
  const all = listAncestors(root).flatMap((folder) => {
    const file = join(folder, ignoreFile);
    if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return [];
    return { prefixLength: join(folder, '/').length, rules: ignore().add(readFileSync(file, 'utf8')) };
  });
  return (path) => {
    const found = all.map(({ prefixLength, rules }) => rules.test(join(root, path).slice(prefixLength)));
    if (found.some(({ ignored }) => ignored)) return 'omit';
    return found.some(({ unignored }) => unignored) ? 'send' : undefined;
  };
}

function refuseUndecided(root: string, paths: readonly string[]): UsageError {
  const names = `${paths.slice(0, shownMax).join(', ')}${paths.length > shownMax ? ', …' : ''}`;
  return new UsageError(`the package in ${root} has private or hidden files, which need your decision: ${names}`, {
    hint: `list each file that its code does not need in ${join(root, ignoreFile)}. A line !PATH there sends a file, unless it has the name of an environment file or of credentials; pass such values as environment variables`,
  });
}
