import { existsSync } from 'node:fs';
import { mkdir, readdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { createHome } from '@das/cluster-home';
import { toIsoString, formatCount } from '@das/kernel';
import { createHomeDatabase, createToolFinder } from '@das/embedded-servers';
import {
  checkBackup,
  checkClusterIsStopped,
  checkDatabaseIsEmpty,
  countStoredJobs,
  forgetAlertWebhook,
  keepExpiredJobs,
  markRestored,
  restoreBackup,
  useDatabase,
} from '@das/store-core/maintenance';
import { adoptRestoredKeys } from '@das/supervisor';
import type { Context, GlobalOptions } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { withSavedSettings } from '../up/saved-start.js';
import { locateData, runOnDatabase } from './home-data.js';
import { saveRestoredStart, saveTrialStart } from './restored-start.js';

interface RestoreOptions extends GlobalOptions {
  readonly databaseOnly?: boolean;
  readonly trial?: boolean;
  /** A folder of `das cluster setup`. */
  readonly setupDir?: string;
}

const replaceHint =
  'nothing was restored; to replace this cluster in Compose, back it up, and delete all its data with `docker compose down --volumes`';

/** `das cluster restore FILE`: fills an empty home and an empty database. It checks the whole file first. */
export async function restore(context: Context<RestoreOptions>, path: string): Promise<void> {
  const { databaseOnly = false, trial = false, setupDir } = context.options;
  if (databaseOnly === (path !== '')) throw new UsageError('expected either a file or --database-only');
  if (path === '') return prepareDatabase(await withSavedSettings(context));
  const { home, storage } = locateData(context);
  const file = resolve(context.io.cwd, path);
  await checkHomeIsEmpty(home);
  const manifest = await checkBackup(file);
  checkStorage(context, manifest.storage);
  createHome(home);
  const { objects, jobs } = await fillDatabase(context, file);
  if (storage.startsWith('/')) await mkdir(storage, { recursive: true, mode: 0o700 });
  if (objects.lost > 0) context.note(`objects that the backup lacks: ${objects.lost}`);
  noteOldCluster(context, manifest.createdAt);
  const restored = `restored ${formatCount(jobs, 'job')}`;
  if (setupDir !== undefined) return context.print({ jobs, objects }, `${restored}; start the cluster as usual`);
  const start = await (trial ? saveTrialStart(context, home) : saveRestoredStart(context, home, manifest));
  await context.print({ home, jobs, objects }, `${restored} in ${home}; ${start}`);
}

function fillDatabase(context: Context<RestoreOptions>, file: string) {
  const { io, options } = context;
  const { home, storage } = locateData(context);
  const fill = (urls: string, signal: AbortSignal) =>
    useDatabase(urls, async (db, url) => {
      if (options.setupDir !== undefined) await checkDatabaseIsEmpty(db, replaceHint);
      const finish = async (): Promise<void> => {
        if (options.trial) await forgetAlertWebhook(db);
        if (options.setupDir !== undefined)
          await adoptRestoredKeys(resolve(io.cwd, options.setupDir), home, replaceHint);
      };
      const findTool = createToolFinder(io.env);
      const objects = await restoreBackup(db, url, { file, home, storage, findTool, signal, finish });
      noteKeptJobs(context, await keepExpiredJobs(db));
      return { objects, jobs: await countStoredJobs(db) };
    });
  return runOnDatabase(context, fill, createHomeDatabase);
}

/** Prints notes about the relation of the restored cluster to the old one. `createdAt`: ms since 1970. */
function noteOldCluster(context: Context<RestoreOptions>, createdAt: number): void {
  const { note, options } = context;
  if (!existsSync(join(locateData(context).home, 'token')))
    note('the backup has no token; jobs with --env need the old one, so set DAS_TOKEN for the first start');
  if (options.trial) return note('this copy has ports of its own on 127.0.0.1, no slots and no alert-webhook');
  note(
    `tokens and nodes have the state of ${toIsoString(createdAt)}: repeat later revocations, and let later machines join again`,
  );
  note('a NATS credential from after the backup stays valid, but is not listed; `das token revoke FILE.creds` ends it');
  note('unfinished workspace jobs count as failed, because further items may have run after the backup');
  note('stop the old cluster before the start; otherwise both clusters run the unfinished sandbox jobs');
  if (options.setupDir === undefined)
    note(
      'this cluster has the address and the alert-webhook of the old one; to test a backup, restore it with --trial',
    );
}

function noteKeptJobs({ note }: Context, kept: Awaited<ReturnType<typeof keepExpiredJobs>>): void {
  if (kept === undefined) return;
  const { jobs, from, to } = kept;
  note(
    `raised job-retention to ${to}, because the start would delete ${formatCount(jobs, 'ended job')}; \`das config set job-retention ${from}\` undoes this`,
  );
}

async function prepareDatabase(context: Context): Promise<void> {
  const { url } = locateData(context);
  if (url === undefined)
    throw new UsageError('--database-only needs the restored database', { field: 'DAS_DATABASE_URL' });
  await useDatabase(url, (db) => checkClusterIsStopped(db).then(() => markRestored(db)));
  await context.print(
    { raised: true },
    'raised the fences of all locks, and ended the unfinished workspace jobs; start the nodes now',
  );
}

/** The user may have copied the folder of the objects already. A failed restore leaves the file `lock`. */
async function checkHomeIsEmpty(home: string): Promise<void> {
  const used = existsSync(home) ? (await readdir(home)).find((name) => !['objects', 'lock'].includes(name)) : undefined;
  if (used !== undefined)
    throw new UsageError(`${home} is not empty: it contains ${used}`, { hint: 'choose a new folder with --home' });
}

/** @throws UsageError if the objects of the old cluster cannot be reached, or if a trial would delete them. */
function checkStorage(context: Context<RestoreOptions>, old: string): void {
  const { home, storage } = locateData(context);
  if (old !== 'postgres' && old !== storage && !(old.startsWith('/') && storage.startsWith('/')))
    throw new UsageError(`the cluster of this backup has its objects in ${old}`, {
      field: 'DAS_OBJECTS',
      expected: old.startsWith('/') ? 'a folder' : old,
    });
  if (storage !== old || storage === 'postgres' || storage === join(home, 'objects')) return;
  const danger = `the old cluster also has its objects in ${storage}, and this one deletes them there`;
  if (!context.options.trial)
    return context.warn(`${danger}; to keep the old cluster, restore with another DAS_OBJECTS`);
  throw new UsageError(danger, {
    hint: 'nothing was restored; set DAS_OBJECTS to another folder, or for S3, omit --trial and do not start the copy',
  });
}
