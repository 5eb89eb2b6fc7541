import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ignoreMissing, tryOr } from '@das/kernel';
import { createRandomKey, replaceFile } from '@das/platform/basics';
import { z } from 'zod';

const keyBytes = 32;

/** Default path of a node's gossip keyring. */
export const getKeyringFile = (home: string, node: string): string => join(home, 'gossip', `${node}.keyring`);

const keySchema = z.base64().refine((key) => [16, 24, 32].includes(Buffer.byteLength(key, 'base64')));
const ringSchema = z.object({ revision: z.int(), keys: z.array(keySchema).min(1).readonly() });
type StoredKeyring = z.infer<typeof ringSchema>;

/**
 * Creates the missing keyrings of the nodes, `<home>/gossip/<node>.keyring` (0600). If a keyring already exists, the new ones are copies of
 * the newest one. Otherwise, all nodes get the same new key.
 * Existing keyrings are not changed, because they can contain newer keys after a rotation. Files are written atomically, so a crash leaves
 * no partial keyring.
 * @throws Error of the file system, or Error with the name of an existing file that is not a valid keyring.
 */
export async function ensureKeyrings(home: string, nodes: readonly string[]): Promise<void> {
  await mkdir(join(home, 'gossip'), { recursive: true, mode: 0o711 });
  const stored = await Promise.all(nodes.map((node) => readRing(getKeyringFile(home, node))));
  if (!stored.includes(undefined)) return;
  const existing = stored.filter((ring) => ring !== undefined).sort((one, other) => other.revision - one.revision);
  const ring = existing[0] ?? createRing();
  for (const [index, node] of nodes.entries())
    if (stored[index] === undefined) await writeRing(getKeyringFile(home, node), ring);
}

/** Gives a node the keys of the cluster that it joins. */
export async function replaceKeyring(home: string, node: string, ring: StoredKeyring): Promise<void> {
  await mkdir(join(home, 'gossip'), { recursive: true, mode: 0o711 });
  await writeRing(getKeyringFile(home, node), ring);
}

const createRing = (): StoredKeyring => ({
  revision: 1,
  keys: [Buffer.from(createRandomKey(keyBytes)).toString('base64')],
});

const writeRing = (path: string, ring: StoredKeyring): Promise<void> =>
  replaceFile(path, `${JSON.stringify(ring, undefined, 2)}\n`);

/**
 * Reads a keyring. Returns undefined if the file does not exist. Throws all other errors, so that a new key never overwrites an existing
 * keyring.
 */
async function readRing(path: string): Promise<StoredKeyring | undefined> {
  const text = await readFile(path, 'utf8').catch(ignoreMissing);
  if (text === undefined) return undefined;
  const ring = tryOr(() => ringSchema.parse(JSON.parse(text)), undefined);
  // The message must not contain the content of the file, because the content is secret.
  if (ring === undefined)
    throw new Error(`${path} is not a valid keyring; restore it, or delete it to copy the keys of the other nodes`);
  return ring;
}
