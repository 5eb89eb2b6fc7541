import type { JobSpec, OutputPiece } from '@das/contracts';
import { ItemOutputs, type OutputsContext } from '../commands/item-outputs.js';
import { LiveOutput } from '../commands/live-output.js';
import { Upload } from '../files/upload.js';
import type { AttemptContext } from './attempt-context.js';
import type { AttemptLogs } from './attempt-logs.js';

type Attempt = Pick<OutputsContext, 'mask' | 'findItemText' | 'onLost' | 'logBytesMax'> & {
  readonly logs: AttemptLogs;
  readonly slot: number | undefined;
};

/** Connects the output of a command's items to the storage, the log and the events of its job. */
export function openOutputs(
  context: AttemptContext,
  { job, command }: JobSpec,
  { logs, slot, ...attempt }: Attempt,
): ItemOutputs {
  const { node, clock, objects } = context;
  const run = command?.live === true ? context.createId() : undefined;
  const send = (pieces: OutputPiece[]): Promise<void> =>
    context.logs.append({ event: 'output', job, at: clock.now(), node, run: run ?? '', slot, pieces });
  return new ItemOutputs({
    ...attempt,
    startUpload: () => new Upload(objects, job),
    origin: { ...(command?.timed === true && { node }), ...(run !== undefined && { run }) },
    live: run === undefined ? undefined : new LiveOutput(clock, send),
    // A command that returns JSON has only a value as its result.
    log: (text) => logs.hearItem(text, command?.results === 'text'),
  });
}
