import { createHash, createHmac } from 'node:crypto';
import { type Stats, constants, existsSync, linkSync, mkdirSync, readFileSync, rmSync } from 'node:fs';
import { mkdir, open, readdir, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';
import process from 'node:process';
import { createFile, createFileSync, replaceContendedFile, replaceFile } from '@das/atomic-fs';
import { type Cancel, type Clock, tryOr } from '@das/kernel';
import { type Env, createId, createRandomKey, getUserFolder } from '@das/platform/basics';
import { describeEnvironment } from '../core/environment/environment.js';
import type { Ending, Environment, LocalJobRecord, WorkspaceManifest } from '../core/manifest.js';
import { listPlaces } from '../core/series.js';
import { ClientLivenessFiles } from './client-liveness-files.js';
import { GrantFolder } from './grant-folder.js';
import { IntentFolder } from './intent-folder.js';
import { JournalFolder, recordsFolder } from './journal-folder.js';
import { OlderManifestError, ignoreOlderManifest } from './older-manifest.js';
import { PartRecords } from './part-record.js';
import { localJobRecordSchema, manifestSchema, olderManifestSchema } from './schema.js';
import { SeriesFolder } from './series-folder.js';

/** Draws the secret of a new workspace. */
export const createWorkspaceKey = (): string => Buffer.from(createRandomKey(32)).toString('hex');

/** Returns the name under which the cluster knows a workspace. */
export const toWorkspaceId = (key: string): string => createHash('sha256').update(key).digest('hex');

/** `open`: the workspace manifests of jobs that may still run. `ended`: the local records that remain of them. */
export type ManifestState = 'open' | 'ended';

/** A file of a shelf, and the time at which it was last written or checked (ms since 1970). */
export interface ManifestEntry {
  readonly id: string;
  readonly touchedAt: number;
}

/** Length of the digest of a variable, in characters of Base64. */
const digestChars = 16;

const isId = (name: string): boolean => /^[\da-f]{64}$/.test(name);
const isOwn = ({ uid, mode }: Stats, forbidden: number): boolean =>
  uid === process.getuid?.() && (mode & forbidden) === 0;

/** The manifests of one user. No sandbox shows this folder, because it is a private place. All methods throw file system errors. */
export class ManifestFolder {
  readonly home: string;
  readonly path: string;
  /**
   * Has the lock that all replays of the user share, and their files of progress. Such a file exists from just before the record of a part
   * until its replay is complete. Its name is `STAGE@RECORD`, and it has one byte for each batch that has begun.
   */
  readonly replays: string;

  constructor(env: Env) {
    this.home = getUserFolder(env);
    this.path = join(this.home, '.local/state/das/workspaces');
    this.replays = join(this.path, 'replays');
  }

  /**
   * Stores a new manifest, and makes this process the client of its job until it ends or calls the returned function. The manifest survives a
   * power cut, as its job does.
   */
  async create(manifest: WorkspaceManifest, clock: Clock): Promise<Cancel> {
    const id = toWorkspaceId(manifest.key);
    // The parents can also contain the homes of clusters, which the workers of root must reach.
    await mkdir(join(this.path, '..'), { recursive: true, mode: 0o711 });
    await mkdir(this.#getFolder('ended'), { recursive: true, mode: 0o700 });
    const release = await this.getClientLivenessFiles(id).hold(clock);
    await createFile(this.#getFile('open', id), JSON.stringify(manifest));
    return release;
  }

  /** Replaces a manifest. A node reads either the old or the new one. */
  async replace(manifest: WorkspaceManifest): Promise<void> {
    await replaceFile(this.#getFile('open', toWorkspaceId(manifest.key)), JSON.stringify(manifest));
  }

  /** Returns undefined unless the manifest exists, is complete, and no other user can have written or read it. @throws OlderManifestError. */
  async readManifest(id: string): Promise<WorkspaceManifest | undefined> {
    const json = await this.#readJson('open', id);
    const manifest = manifestSchema.safeParse(json).data;
    if (olderManifestSchema.safeParse(json).success) throw new OlderManifestError(this.#getFile('open', id));
    return manifest !== undefined && toWorkspaceId(manifest.key) === id ? manifest : undefined;
  }

  /** Returns the manifests of all jobs that may still run. */
  async readOpenManifests(): Promise<WorkspaceManifest[]> {
    const reads = (await this.list('open')).map(({ id }) => this.readManifest(id).catch(ignoreOlderManifest));
    return (await Promise.all(reads)).filter((manifest) => manifest !== undefined);
  }

  /** Returns the local record of a job, whether it has ended or not. Returns undefined if this user has not submitted the job. */
  async readLocalRecord(id: string): Promise<LocalJobRecord | undefined> {
    return (await this.#readRecord('open', id)) ?? this.#readRecord('ended', id);
  }

  /** Describes the environment of a job with the salt of this user. */
  describeEnvironment(manifest: WorkspaceManifest): Environment {
    const salt = readSalt(this);
    // UTF-8 would give one digest to all values that differ only in invalid bytes.
    return describeEnvironment(manifest, (text) =>
      createHmac('sha256', salt).update(text, 'utf16le').digest('base64').slice(0, digestChars),
    );
  }

  /** Returns undefined if the job is unknown. @throws OlderManifestError. */
  async readEnvironment(id: string): Promise<Environment | undefined> {
    const manifest = await this.readManifest(id);
    if (manifest !== undefined) return this.describeEnvironment(manifest);
    const localRecord = await this.#readRecord('ended', id);
    if (localRecord !== undefined && localRecord.environment === undefined)
      throw new OlderManifestError(this.#getFile('ended', id));
    return localRecord?.environment;
  }

  /** Erases the key and the variables of a job that has ended, and keeps its local record. Several processes may do this at once. @throws OlderManifestError. */
  async end(id: string, ending?: Ending): Promise<void> {
    const localRecord = await (ending?.log === undefined ? this.#readRecord('open', id) : this.readLocalRecord(id));
    const environment = localRecord && (await this.readEnvironment(id));
    if (localRecord !== undefined)
      await replaceContendedFile(
        this.#getFile('ended', id),
        JSON.stringify({ ...localRecord, ending, environment }),
        createId(),
      );
    await this.#delete('open', id);
    await this.getClientLivenessFiles(id).remove();
  }

  getClientLivenessFiles(id: string): ClientLivenessFiles {
    return new ClientLivenessFiles(this.#getFile('open', id));
  }

  getSeries(key: string): SeriesFolder {
    return new SeriesFolder(join(this.path, 'series', key));
  }

  /** The journals stay as long as the local record, because a resubmission needs them. */
  getJournals(id: string): JournalFolder {
    return new JournalFolder(this.#getFile('ended', id, '.journals'));
  }

  getIntents(id: string): IntentFolder {
    return new IntentFolder(this.#getFile('ended', id, '.intents'));
  }

  /** The grants also stay as long as the local record. */
  getGrants(id: string): GrantFolder {
    return new GrantFolder(this.#getFile('ended', id, '.grants'));
  }

  /** The records of remote parts lie with the journals. */
  getRecords(id: string): PartRecords {
    const folder = join(this.getJournals(id).path, recordsFolder);
    return new PartRecords({ folder, manifest: this.#getFile('open', id), replays: this.replays });
  }

  /** Deletes all that is stored about a workspace. Only a mark in the series of its job remains. */
  async remove(id: string): Promise<void> {
    const { job, series } = (await this.readLocalRecord(id)) ?? {};
    for (const { key, number } of listPlaces({ series }))
      if (job !== undefined && number !== undefined) await this.getSeries(key).mark(number, job);
    await Promise.all([this.getJournals(id).remove(), this.getIntents(id).remove(), this.getGrants(id).remove()]);
    await Promise.all([this.#delete('open', id), this.#delete('ended', id)]);
    await this.getClientLivenessFiles(id).remove();
  }

  /** Lists a shelf, the least recently touched file first. Of more than `max` files, it lists a random sample. */
  async list(manifestState: ManifestState, max = Infinity): Promise<ManifestEntry[]> {
    const all = (await readdir(this.#getFolder(manifestState)).catch(() => [])).filter(isId);
    const from = all.length > max ? Buffer.from(createRandomKey(4)).readUInt32LE() % all.length : 0;
    const ids = [...all.slice(from), ...all.slice(0, from)].slice(0, max);
    const times = await Promise.all(ids.map((id) => stat(this.#getFile(manifestState, id)).catch(() => undefined)));
    return ids
      .flatMap((id, at) => (times[at] === undefined ? [] : { id, touchedAt: times[at].mtimeMs }))
      .sort((one, other) => one.touchedAt - other.touchedAt);
  }

  /** Records that the job still existed at `now` (ms since 1970). */
  async touch(manifestState: ManifestState, id: string, now: number): Promise<void> {
    await utimes(this.#getFile(manifestState, id), now / 1_000, now / 1_000);
  }

  #getFolder(manifestState: ManifestState): string {
    return manifestState === 'open' ? this.path : join(this.path, manifestState);
  }

  #getFile(manifestState: ManifestState, id: string, suffix = ''): string {
    if (!isId(id)) throw new RangeError(`${JSON.stringify(id)} is not the ID of a workspace`);
    return join(this.#getFolder(manifestState), id + suffix);
  }

  /** Also deletes the temporary file of a client that was killed in {@link replace}. */
  async #delete(manifestState: ManifestState, id: string): Promise<void> {
    const file = this.#getFile(manifestState, id);
    await Promise.all([file, `${file}.new`].map((path) => rm(path, { force: true })));
  }

  async #readRecord(manifestState: ManifestState, id: string): Promise<LocalJobRecord | undefined> {
    return localJobRecordSchema.safeParse(await this.#readJson(manifestState, id)).data;
  }

  async #readJson(manifestState: ManifestState, id: string): Promise<unknown> {
    const flags = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;
    await using file = await open(this.#getFile(manifestState, id), flags).catch((error: NodeJS.ErrnoException) => {
      if (!['ENOENT', 'EACCES', 'ENOTDIR', 'ELOOP'].includes(error.code ?? '')) throw error;
      return undefined;
    });
    if (file === undefined) return undefined;
    const [stats, folder] = await Promise.all([file.stat(), stat(this.#getFolder(manifestState))]);
    if (!stats.isFile() || !isOwn(stats, 0o077) || !isOwn(folder, 0o022)) return undefined;
    const text = await file.readFile('utf8');
    // The message of a syntax error would quote the text, which contains secrets.
    return tryOr((): unknown => JSON.parse(text), undefined);
  }
}

/**
 * Returns the secret from which this user's file services derive the versions of files. It stays the same for all jobs, so that nodes can keep
 * their caches. It also salts the digests of variables. @throws file system errors.
 */
export function readSalt(manifests: ManifestFolder): string {
  const file = join(manifests.path, 'salt');
  if (!existsSync(file)) {
    mkdirSync(manifests.path, { recursive: true, mode: 0o700 });
    // Another service must not read an incomplete salt.
    const fresh = `${file}.${createId()}`;
    try {
      createFileSync(fresh, createWorkspaceKey());
      linkSync(fresh, file);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    } finally {
      rmSync(fresh, { force: true });
    }
  }
  return readFileSync(file, 'utf8');
}
