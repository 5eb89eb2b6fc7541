import { mkdir, readFile, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { invitedRoleSchema, savedOptionsSchema } from '@das/contracts';
import { type CredentialError, replaceFile } from '@das/platform/basics';
import { z } from 'zod';
import { HomeAccessError, isMissing, isOwnHome } from './home-access.js';

const portSchema = z.number().int().min(1).max(65_535);

/** The options and settings with which a command last started nodes. */
const savedStartSchema = z.object({
  options: savedOptionsSchema,
  settings: z.record(z.string(), z.string()).describe('environment variables; they can contain passwords'),
});
export type SavedStart = z.infer<typeof savedStartSchema>;

/** The cluster that this machine has joined. The credential of the node is in its own file. */
const joinedClusterSchema = z.object({
  url: z.string().describe('the control node that has admitted the node'),
  urls: z
    .array(z.string())
    .optional()
    .describe('the nodes with the authority, as the join or the last renewal has named them'),
  invitation: z.string().describe('ID of the invitation'),
  name: z.string(),
  role: invitedRoleSchema,
  brokerUrl: z.string(),
  gossipLabel: z.string(),
});
export type JoinedCluster = z.infer<typeof joinedClusterSchema>;

/** The content of `<home>/home.json`: settings that the next cluster in this folder uses again. */
const homeRecordSchema = z.object({
  natsPort: portSchema.optional(),
  brokerPort: portSchema
    .optional()
    .describe('the port for credentials in a loopback cluster, whose natsPort is for the token'),
  restPorts: z.record(z.string(), portSchema).default({}).describe('REST port of each node, by name'),
  up: savedStartSchema.optional(),
  join: savedStartSchema.optional(),
  joined: joinedClusterSchema.optional(),
  refusal: z
    .object({ cause: z.string(), next: z.string() })
    .optional()
    .describe('why the cluster has refused this machine'),
});
export type HomeRecord = z.infer<typeof homeRecordSchema>;

const getRecordFile = (home: string): string => join(home, 'home.json');

const accessibleByOthers = 0o077;

/**
 * Reads the settings in `<home>/home.json`. Returns an empty record if the file is missing.
 * @throws HomeAccessError if the file is damaged. Also if it has saved settings, and permissions that {@link updateHomeRecord} never gives it. It may then come
 * from a cloned repository, and settings can name programs or disable the sandbox.
 */
export async function readHomeRecord(home: string): Promise<HomeRecord> {
  const file = getRecordFile(home);
  const record = await parseRecord(file);
  if ((record.up ?? record.join ?? record.joined) === undefined || ((await stat(file)).mode & accessibleByOthers) === 0)
    return record;
  throw new HomeAccessError(`${file} is not private, so its saved settings may come from another person`, {
    hint: `check its settings, and run chmod 600 ${file}; or delete the file, which forgets them and the ports`,
  });
}

async function parseRecord(file: string): Promise<HomeRecord> {
  try {
    return homeRecordSchema.parse(JSON.parse(await readFile(file, 'utf8')));
  } catch (thrown) {
    if (isMissing(thrown) || !isOwnHome(dirname(file))) return { restPorts: {} };
    // Without its settings, a cluster could start with another database, or with a weaker sandbox. A parser's message can quote a password.
    throw new HomeAccessError(`${file} is damaged or cannot be read`, {
      hint: 'correct it; or delete the file, which forgets the saved settings, the ports and a joined cluster',
    });
  }
}

/** The last update of this process. Two at the same time would lose the changes of one. */
let updated: Promise<unknown> = Promise.resolve();

/** Changes the given settings and keeps all others. Does not write the file if nothing changes. @throws HomeAccessError; Error of the file system. */
export function updateHomeRecord(home: string, changes: Partial<HomeRecord>): Promise<void> {
  const update = updated.then(() => writeChanges(home, changes));
  updated = update.catch(() => undefined);
  return update;
}

async function writeChanges(home: string, changes: Partial<HomeRecord>): Promise<void> {
  const old = await readHomeRecord(home);
  const record = { ...old, ...changes, restPorts: { ...old.restPorts, ...changes.restPorts } };
  if (JSON.stringify(record) === JSON.stringify(old)) return;
  await mkdir(home, { recursive: true, mode: 0o711 });
  await replaceFile(getRecordFile(home), `${JSON.stringify(record, undefined, 2)}\n`);
}

/** Keeps the reason of a refusal for `das status`, because the supervisor exits. `undefined` deletes it. Never rejects. */
export function saveRefusal(home: string, error: CredentialError | undefined): Promise<void> {
  return updateHomeRecord(home, { refusal: error?.refusal }).catch(() => undefined);
}
