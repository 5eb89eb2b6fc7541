/* Sends the local files that the items of a command name, if the person has not chosen the sandbox (ADR 25). */
import { type Stats, accessSync, constants, statSync } from 'node:fs';
import { isAbsolute, posix, resolve } from 'node:path';
import { type FoundFile, encodeExactly, findPathProblem } from '@das/bundles';
import { peek } from '@das/input';
import { formatBytes, formatShellWords, tryOr, listAncestors, formatCount } from '@das/kernel';
import { namesCredentialPlace } from '@das/private-files';
import { createSendingTest } from '@das/sent-files';
import { keptBytesMax } from '../../client/multipart.js';
import type { ModePlan } from '../../plan/mode.js';
import type { ProcessIo } from '../../process-io.js';
import { withFiles } from '../bundle-code.js';
import type { Upload } from '../input.js';
import { resolveFolders } from '../node-paths.js';
import { isCommand } from '../program.js';
import type { Work } from './open-values.js';

interface ItemContext {
  readonly options: ModePlan;
  readonly io: Pick<ProcessIo, 'cwd' | 'env'>;
  readonly note: (message: string) => void;
}

const filesHint = 'name the files with --files before the command';
/** Why an existing path is not sent, and how to send it. `word` is the quoted path. */
const obstacles = {
  credential: (word: string) =>
    `${word} can contain credentials. If the job needs it, use a copy in the current folder, and name it with --include`,
  outside: (word: string) =>
    `${word} is not a relative path below the current folder. Use such a path, or ${filesHint}`,
  folder: (word: string) => `${word} is a folder. To send it, add --include ${word}`,
  name: (word: string) => `a sandbox would change the name ${word}. Rename the file, or ${filesHint}`,
  unreadable: (word: string) => `you cannot read ${word}`,
};
type Obstacle = keyof typeof obstacles;

/**
 * Adds the files that the items of a sandbox job name to its command, at the same relative paths. Notes count the files that are sent, and
 * the paths that are not. With `--sandbox`, the person decides what is sent, so nothing changes.
 * @throws UsageError.
 */
export async function withItemFiles(context: ItemContext, work: Work): Promise<Work> {
  const { program, upload: given } = work;
  if (context.options.sandbox === true || given?.isCut !== true || !isCommand(program)) return work;
  const { values, upload } = await readValues(given, context.note);
  const files = await selectFiles(context, values, program.code.bundle?.paths ?? []);
  if (files.length === 0) return { program, upload };
  const size = formatBytes(files.reduce((sum, { full }) => sum + statSync(full).size, 0));
  context.note(
    `the job runs in a sandbox, and gets the ${formatCount(files.length, 'file')} that its items name (${size}). Files that an item writes return only with --output-dir DIR`,
  );
  return { program: { ...program, code: await withFiles(program.code, files, ':::') }, upload };
}

/** Returns the distinct values of the items, and an input that still has all items. */
async function readValues(upload: Upload, note: ItemContext['note']) {
  const part = upload.parts[0]!;
  const isPipe = upload.close !== undefined;
  const { head, isWhole, bytes } = await peek(part.open(), { bytesMax: keptBytesMax });
  const lines = Buffer.from(head).toString().split('\n').slice(0, -1);
  if (!isWhole)
    note(`only the first ${formatCount(lines.length, 'item')} can name files to send; for others, use --files`);
  const values = new Set(lines.flatMap((line) => JSON.parse(line) as string | string[]));
  return { values, upload: isPipe ? { ...upload, parts: [{ ...part, open: () => bytes }] } : upload };
}

async function selectFiles(
  context: ItemContext,
  values: Iterable<string>,
  included: readonly string[],
): Promise<FoundFile[]> {
  const { io, options, note } = context;
  const { read = [], write = [] } = resolveFolders(options, io);
  const ofNodes = new Set([...read, ...write]);
  const present = new Set(included.flatMap((path) => listAncestors(resolve(io.cwd, path))));
  const findRefusal = await createSendingTest(io.env, { named: [io.cwd], packages: new Set() });
  const files = new Map<string, FoundFile>();
  const skipped = new Map<Obstacle, { readonly first: string; count: number }>();
  for (const value of values) {
    const full = resolve(io.cwd, value);
    const stats = examine(value, io.cwd);
    if (stats === undefined || !(stats.isFile() || stats.isDirectory())) continue;
    if (isAbsolute(value) ? listAncestors(full).some((folder) => ofNodes.has(folder)) : present.has(full)) continue;
    // A project can have its own `.netrc` or `.aws`. A wrong match only costs an `--include`.
    const obstacle =
      findRefusal(full) === undefined && !namesCredentialPlace(full)
        ? findObstacle(value, full, stats.isFile())
        : 'credential';
    if (obstacle === undefined) files.set(full, { path: posix.normalize(value), full });
    else
      skipped.set(obstacle, { first: value, ...skipped.get(obstacle), count: (skipped.get(obstacle)?.count ?? 0) + 1 });
  }
  for (const [obstacle, { first, count }] of skipped)
    note(
      `the job runs in a sandbox, and does not get ${formatCount(count, 'path')} that its items name: ${obstacles[obstacle](formatShellWords([first]))}`,
    );
  return [...files.values()];
}

/** Looks up a value as a program would. Most values are no paths, and an exception for each would be slow. */
function examine(value: string, cwd: string): Stats | undefined {
  const path = encodeExactly(isAbsolute(value) ? value : `${cwd}/${value}`);
  return value === '' ? undefined : tryOr(() => statSync(path, { throwIfNoEntry: false }), undefined);
}

function findObstacle(value: string, full: string, isFile: boolean): Obstacle | undefined {
  if (isAbsolute(value) || value.split('/').includes('..')) return 'outside';
  if (!isFile) return 'folder';
  if (findPathProblem(posix.normalize(value)) !== undefined || value !== value.normalize('NFC')) return 'name';
  return tryOr(() => accessSync(full, constants.R_OK), 'unreadable' as const) ?? undefined;
}
