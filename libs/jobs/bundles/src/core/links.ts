import { InvalidBundleError, quotePath } from './manifest.js';
import { normalizePath } from './paths.js';

/** Maximum length of a chain of links. A longer chain is considered a cycle. */
const hopsMax = 8;

/**
 * Returns the file to which a symbolic link points. A bundle contains only files, so each link is replaced by its target.
 * @throws InvalidBundleError if the link does not point to a file of the bundle.
 */
export function findLinkTarget(path: string, links: ReadonlyMap<string, string>, files: ReadonlySet<string>): string {
  let at = path;
  for (let hops = 0; hops < hopsMax; hops += 1) {
    const target = links.get(at);
    if (target === undefined) break;
    at = resolveTarget(at, target, path);
  }
  if (files.has(at)) return at;
  throw new InvalidBundleError(
    `the link ${quotePath(path)} does not point to a file of the bundle`,
    'links to files inside the bundle, or copies',
  );
}

function resolveTarget(link: string, target: string, first: string): string {
  const outsideError = new InvalidBundleError(
    `the link ${quotePath(first)} points outside the bundle`,
    'links to files inside the bundle',
  );
  if (target.startsWith('/')) throw outsideError;
  const parts = link.split('/').slice(0, -1);
  for (const part of target.split('/')) {
    if (part === '' || part === '.') continue;
    if (part !== '..') parts.push(part);
    else if (parts.pop() === undefined) throw outsideError;
  }
  return normalizePath(parts.join('/'));
}
