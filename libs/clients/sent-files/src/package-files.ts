/* Selects the files of one npm package. No import has asked for most of them, so the rules for unnamed files apply (ADR 30). */
import { readFileSync, readdirSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { defaultRules, ignoreFile, mapPaced, yieldIfDue } from '@das/bundles';
import { tryOr, listAncestors } from '@das/kernel';
import { hasSecretName, isCredentialFile, isOwnerOnly, toInodeKey } from '@das/private-files';
import ignore from 'ignore';

/** The paths are relative to the package. */
export interface PackageFiles {
  readonly sent: readonly string[];
  /** The files of a linked package that stay on this machine, although its code may need them. */
  readonly withheld: readonly string[];
}

/** An entry of a package that is no folder. */
interface Entry {
  readonly path: string;
  readonly isFile: boolean;
}

/** The other default rules, such as `venv`, can match the code of a package. */
const hiddenNames: ReadonlySet<string> = new Set(defaultRules.filter((name) => name.startsWith('.')));
/** Maximum number of files that a note names. */
const shownMax = 5;

/**
 * Returns the files of the package in the real folder `root`, without its dependencies, which are placed separately. Follows no link.
 * @throws file system errors.
 */
export async function listPackageFiles(root: string): Promise<PackageFiles> {
  // The modes and the content of an installed package are no sign of a secret: the umask can be 077, and tests contain keys.
  const isLinked = !root.includes('/node_modules/');
  const entries = await mapPaced(listEntries(root, ''), (entry) => entry);
  const isWithheld = isLinked ? createLinkedTest(root, entries) : () => false;
  const sent: string[] = [];
  const withheld: string[] = [];
  for (const { path } of entries.filter(({ isFile }) => isFile)) {
    await yieldIfDue();
    // Package managers also install a copy of a local folder, with all its files. So this rule applies to installed packages too.
    if (hasSecretName(path)) withheld.push(path);
    else if (!hiddenNames.has(basename(path))) (isWithheld(path) ? withheld : sent).push(path);
  }
  // Published packages contain such files by accident, and the user can do nothing about them.
  return { sent, withheld: isLinked ? withheld : [] };
}

/** Returns a test for the files that stay because their package is a project of the user. */
function createLinkedTest(root: string, entries: readonly Entry[]): (path: string) => boolean {
  const isIgnored = readIgnoreRules(root);
  const identify = (path: string) => tryOr(() => toInodeKey(statSync(join(root, path), { bigint: true })), path);
  // An environment file can be a link, or have a hard link, with any name.
  const secrets = new Set(entries.filter(({ path }) => hasSecretName(path)).map(({ path }) => identify(path)));
  return (path) => isIgnored(path) || secrets.has(identify(path)) || isPrivate(root, path);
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

/** Returns a test for the paths that the `.dasignore` of the package excludes, or the one in a folder above it, such as a monorepo. */
export function readIgnoreRules(root: string): (path: string) => boolean {
  const all = listAncestors(root).flatMap((folder) => {
    const file = join(folder, ignoreFile);
    if (statSync(file, { throwIfNoEntry: false })?.isFile() !== true) return [];
    return { prefixLength: join(folder, '/').length, rules: ignore().add(readFileSync(file, 'utf8')) };
  });
  return (path) => all.some(({ prefixLength, rules }) => rules.ignores(join(root, path).slice(prefixLength)));
}

/** Returns the note about the private files of a package. */
export function describeWithheld(root: string, paths: readonly string[]): string {
  const names = `${paths.slice(0, shownMax).join(', ')}${paths.length > shownMax ? ', …' : ''}`;
  return [
    `the sandbox does not get ${names} of the package in ${root}.`,
    'Environment files and credentials never travel with a package, so pass their values as environment variables.',
    'Any other file stays because .dasignore lists it, or because only its owner can read it',
  ].join(' ');
}
