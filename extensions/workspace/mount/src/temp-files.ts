import { constants, open, opendir } from 'node:fs/promises';
import { toDescriptorPath } from '@das/kernel';

/** The names in $TMPDIR that tools rebuild. `*` stands for a user or a project. */
export const tempCaches = ['node-compile-cache', 'v8-compile-cache-*', 'torchinductor_*', 'pytest-of-*', 'uv-*.lock'];

const cachePatterns = tempCaches.map((name) => new RegExp(`^${name.replaceAll('.', '\\.').replace('*', '.+')}$`));
const isCache = (name: string): boolean => cachePatterns.some((pattern) => pattern.test(name));

/**
 * Returns the name of an entry in a worker's own $TMPDIR that no program rebuilds. Returns an empty text if an item has made the folder
 * unreadable, or has replaced it.
 */
export async function findLeftover(folder: string): Promise<string | undefined> {
  // The name reaches the submitter, so a link must not lead to another folder of the node.
  await using handle = await open(folder, constants.O_DIRECTORY | constants.O_NOFOLLOW).catch(() => undefined);
  if (handle === undefined) return '';
  for await (const { name } of await opendir(toDescriptorPath(handle.fd))) if (!isCache(name)) return name;
  return undefined;
}
