import { type RepeatCause, api, describeRepeated, isJobEnded, nameItem } from '@das/contracts';
import { withJobHint } from '../client/cli-client.js';
import { readWholeLines } from '../client/read-whole-lines.js';
import type { Context } from '../context.js';
import { toTerminalText } from '../core/format.js';

/** `das job repeats ID`: prints the items of a job that may have run more than once. */
export async function printRepeats(context: Context, given: string): Promise<void> {
  const client = await context.createClient();
  const { id, state, repeated, open, retryOf } = await client.call(api.getJob, { job: given });
  const copyAll = async (format: (bytes: Uint8Array) => Uint8Array | string): Promise<void> => {
    await client.learn();
    for await (const bytes of readWholeLines(client, api.listRepeats, { job: id })) await context.io.out(format(bytes));
  };
  const printText = async (): Promise<void> => {
    const soFar = isJobEnded(state) ? '' : ' so far';
    const none = retryOf
      ? `no item has run twice within job ${id}${soFar}`
      : `no item of job ${id} has repeated an effect${soFar}`;
    await context.print(undefined, repeated ? describeRepeated(repeated) : none);
    if (retryOf)
      context.note(`this job retries ${retryOf}, so the items that failed or were interrupted there run again`);
    if (repeated)
      await withJobHint(
        id,
        copyAll((bytes) => formatLines(bytes, open?.exclusive === true)),
      );
  };
  await context.printEither({
    text: printText,
    json: () =>
      withJobHint(
        id,
        copyAll((bytes) => bytes),
      ),
  });
}

const formatLines = (bytes: Uint8Array, hasCalls: boolean): string =>
  Buffer.from(bytes)
    .toString()
    .split('\n')
    .slice(0, -1)
    .map((line) => formatLine(line, hasCalls))
    .join('');

/** The input stays JSON text, so that its numbers keep all digits. Only the program of a pool can decode the arguments of its calls. */
function formatLine(line: string, hasCalls: boolean): string {
  const { item, step, cause } = JSON.parse(line) as { item?: number; step?: string; cause: RepeatCause };
  const text = /^\{"item":\d+,"input":(.*),"cause":"\w+"\}$/s.exec(line)?.[1];
  const input = hasCalls || text?.startsWith('{"$value":') ? undefined : text;
  const name = `${item === undefined ? step : nameItem(item)} (${cause})`;
  return `  ${toTerminalText(input === undefined ? name : `${name}: ${input}`)}\n`;
}
