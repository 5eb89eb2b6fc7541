import {
  type OutputFile,
  type PartKind,
  type Range,
  type Note,
  divideIntoFileRows,
  fileBuckets,
  limits,
  nameItem,
} from '@das/contracts';
import { type FilledRow, StepRows } from '@das/executor-core';
import { type JobId, formatBytes } from '@das/kernel';
import { type FileStorage, FileWriter } from './file-writer.js';
import { type FoundFile, readFolder } from './read-folder.js';

export interface FileSource {
  /** The private folder of the worker. Its subfolder `output` has one folder for each item. */
  readonly folder: string;
  /** User ID of the worker. Undefined if workers run as the user of the node. */
  readonly owner: number | undefined;
  readonly job: JobId;
  readonly kind: PartKind;
  /** Ranges of the finished items. {@link collectFiles} stores their files. A step has no items, so this is the range of its part. */
  readonly done: readonly Range[];
  /** Maximum total size of the files of one item (bytes). */
  readonly bytesMax: number;
  /** The path of the job's bundle in the sandbox. */
  readonly codeFolder?: string | undefined;
  /** Called for files that are not returned, possibly several times for the same file. */
  readonly onDiscarded: (path: string, reason: DiscardReason) => void;
}

/** Name of the subfolder into which scripts write their output files. */
export const outputFolder = 'output';

/** Thrown if the files of an item exceed a limit or cannot be read. */
export class OutputFilesError extends Error {
  constructor(
    message: string,
    readonly item: number,
  ) {
    super(message);
  }
}

/**
 * Stores the files that a part has written, and returns the rows that list them. The rows become visible with the commit of the part.
 * @throws OutputFilesError; any error of the storage.
 */
export async function collectFiles(source: FileSource, storage: FileStorage): Promise<FilledRow[]> {
  const { kind, done } = source;
  const bucket = fileBuckets.findIndex((known) => known === kind);
  if (bucket < 0) {
    await reportDiscarded(source);
    return [];
  }
  const writer = new FileWriter(storage, source.job, (error, { item = done[0]?.from ?? 0 }) =>
    explainUnreadable(error, kind, item),
  );
  const lists = done
    .flatMap((range) => [...divideIntoFileRows(range)])
    .map((range) => ({ ...range, files: [] as OutputFile[] }));
  try {
    for (const { from, to, files } of lists)
      for (let item = from; item < to; item++) files.push(...(await storeItem(source, item, writer)));
    await writer.finish();
  } finally {
    await writer.settle();
  }
  return lists.flatMap(({ from, to, files }) => {
    const list = new StepRows('files', from, bucket, to);
    for (const file of files) list.add(Buffer.from(`${JSON.stringify(file)}\n`));
    return list.finish();
  });
}

/** Passes the files of one item or step to the writer. Returns their entries, in the order of their names. */
async function storeItem(source: FileSource, item: number, writer: FileWriter): Promise<OutputFile[]> {
  const { kind } = source;
  const origin = toOrigin(kind, item);
  const files: OutputFile[] = [];
  let isChecked = false;
  try {
    for await (const found of readWithinLimits(source, item)) {
      // Nothing of an item that exceeds a limit is stored. Most items only add to the open pack, and need no separate pass for that.
      if (!isChecked && writer.needsStorage(found)) {
        for await (const _ of readWithinLimits(source, item));
        isChecked = true;
      }
      files.push(await writer.add(found, origin));
    }
    return files;
  } catch (error) {
    throw explainUnreadable(error, kind, item);
  }
}

/** Returns an OutputFilesError if the error is caused by the files of the script, and otherwise the error itself. */
function explainUnreadable(error: unknown, kind: PartKind, item: number): unknown {
  const isUnreadable = error instanceof RangeError || (error as NodeJS.ErrnoException).syscall !== undefined;
  return isUnreadable
    ? new OutputFilesError(`the files of ${formatItem(kind, item)} cannot be read: ${(error as Error).message}`, item)
    : error;
}

/** Returns the fields that say who wrote a file. */
const toOrigin = (kind: PartKind, item: number): Pick<OutputFile, 'item' | 'step'> =>
  kind === 'map' ? { item } : { step: kind === 'reduce' ? `reduce-${item}` : kind };

/** Returns the name of an item or step for a message. */
const formatItem = (kind: PartKind, item: number): string => (kind === 'map' ? nameItem(item) : kind);

/** Yields the files of one item or step. @throws OutputFilesError instead of yielding a file that exceeds a limit. */
async function* readWithinLimits(source: FileSource, item: number): AsyncGenerator<FoundFile, void> {
  const { kind, bytesMax } = source;
  let files = 0;
  let bytes = 0;
  for await (const found of readItemFolder(source, item)) {
    files = files + 1;
    bytes = bytes + found.bytes;
    if (files > limits.filesPerItemMax || bytes > bytesMax) {
      const excess =
        bytes > bytesMax
          ? `files of more than ${formatBytes(bytesMax)} (raise --limit output-size)`
          : `more than ${limits.filesPerItemMax} files`;
      throw new OutputFilesError(`${formatItem(kind, item)}: wrote ${excess}`, item);
    }
    yield found;
  }
}

function readItemFolder(
  { folder, owner, codeFolder, onDiscarded }: FileSource,
  item: number,
): AsyncGenerator<FoundFile, void> {
  return readFolder(folder, [outputFolder, String(item)], {
    owner,
    onSkipped: ({ path, target }) => {
      // The worker itself links the files of the bundle into the folder.
      if (codeFolder === undefined || !target?.startsWith(`${codeFolder}/`)) onDiscarded(path, 'special');
    },
  });
}

/** Reports the first file of a step that returns no files. */
async function reportDiscarded(source: FileSource): Promise<void> {
  try {
    for await (const { path } of readFolder(source.folder, [outputFolder], source))
      return source.onDiscarded(path.slice(path.indexOf('/') + 1), 'step');
  } catch {
    // A folder that cannot be read must not fail a step whose files are not needed.
  }
}

const keepFiles = { code: 'keepFiles', quote: 'run it with --output-dir DIR' } as const;

/** The reasons why a file that a script has written is not returned, each with the next step. */
const reasons = {
  unrequested: `the job keeps no files. To get them, ${keepFiles.quote}`,
  imported: 'it was written while the script was imported. Open it inside a function such as map or gather',
  step: 'split returns no files. Write it in map, reduce, gather or main',
  special: 'it is a link or a special file. Write a regular file, for example with cp instead of ln',
} as const;
export type DiscardReason = keyof typeof reasons;

/** Maximum length of a path in a note (characters). */
const pathChars = 200;

/** Returns the note for a file that is not returned. A job gets one note for each reason, so the note also stands for similar files. */
export const describeDiscarded = (path: string, reason: DiscardReason): Note => ({
  message: `${JSON.stringify(path.slice(0, pathChars))} is not returned, nor are files like it: ${reasons[reason]}`,
  ...(reason === 'unrequested' && { annotations: [keepFiles] }),
});
