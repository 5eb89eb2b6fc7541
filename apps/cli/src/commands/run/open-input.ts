/* Opens the input that the flags of `das run` name. */
import type { Readable } from 'node:stream';
import { withWatch } from '@das/api-client';
import { findTableOption } from '@das/input';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { formatSkipped } from '../../input/find-files.js';
import { type Upload, openFiles, openInput, openPipe } from '../../input/input.js';
import { liveInput } from '../../input/live-items.js';
import type { ItemPlan } from '../../plan/items.js';

/** Time after which the user learns why nothing happens (ms). */
const silentPipeMs = 1_000;
/** Time after which a pipe that has sent items is possibly a queue, such as `tail -f` (ms). */
const stalledPipeMs = 3_000;

/** Opens the files of `--input` or `--files`. Returns undefined without these flags. @throws UsageError. */
export async function openNamedInput(context: Context, items: ItemPlan): Promise<Upload | undefined> {
  const { io } = context;
  const { input, files, format } = items;
  const given = files ?? input;
  const live = input?.join() === '-' ? openLiveInput(context, items) : undefined;
  if (live !== undefined) return live;
  if (given === undefined) return undefined;
  const upload = await (files === undefined ? openInput(given, format, io) : openFiles(given, io));
  if (upload.skipped.length > 0) context.note(formatSkipped(upload.skipped));
  return upload;
}

/** With `--follow`, a pipe feeds an open job. Returns undefined if the input must be complete before the job starts. */
export function openLiveInput(context: Context, items: ItemPlan): Upload | undefined {
  const { follow, dryRun, format, liveObstacle } = items;
  if (context.io.streamed !== true || follow !== true || dryRun === true) return undefined;
  if (liveObstacle !== undefined)
    return void context.note(`with ${liveObstacle}, the job starts when its input is complete`);
  if (format !== undefined && !['auto', 'csv'].includes(format.format) && findTableOption(format) !== undefined)
    throw new UsageError(
      `--colsep, --header and similar options apply only to tables, but the format is ${format.format}`,
      {
        field: '--format',
        hint: 'use --format csv',
      },
    );
  const isText = format === undefined || (format.format === 'auto' && findTableOption(format) === undefined);
  context.note(
    isText
      ? 'each line of standard input is an item of text (--format ndjson reads JSON values)'
      : 'reading items from standard input',
  );
  return {
    input: { open: liveInput },
    liveFormat: format && isText ? { ...format, format: 'lines' } : format,
    parts: [],
    skipped: [],
  };
}

/** Opens piped input. Returns undefined if nothing is piped in. */
export async function openStandardInput(context: Context, items: ItemPlan): Promise<Upload | undefined> {
  const { io } = context;
  if (!io.piped) return undefined;
  const live = openLiveInput(context, items);
  if (live !== undefined) return live;
  return awaitPipe(context, openPipe(io.stdin as Readable, items.format));
}

/** Waits for the first bytes of a pipe. If they are late, a note says why nothing happens. */
export function awaitPipe<Opened>({ clock, note }: Context, opening: Promise<Opened>): Promise<Opened> {
  return opening.finally(clock.callAfter(silentPipeMs, () => note('reading items from standard input')));
}

/** Yields the bytes of a pipe. If they stall, a note says why no item starts. GNU parallel would start them. */
export function watchPipe(
  { clock, note }: Context,
  { follow, dryRun }: ItemPlan,
  bytes: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  let isNoted = follow === true || dryRun === true;
  const startTimer = () =>
    clock.callAfter(stalledPipeMs, () => {
      if (!isNoted) note('no item starts before standard input ends; with --follow, each line starts when it arrives');
      isNoted = true;
    });
  return withWatch(bytes, startTimer);
}
