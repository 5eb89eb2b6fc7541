import { createReadStream } from 'node:fs';
import { type FileRequest, fileBlockBytes, fileMessageBytes, fileMessagePaths } from '@das/contracts';
import type { ViewChange } from '@das/workspace';
import { createReplayFault } from './recorded-results.js';
import type { ServiceLine } from './service-line.js';

type Stage = Extract<FileRequest, { readonly ask: 'stage' }>;
/** One change or one piece of content, with its share of a message (bytes). */
type Load = Pick<Stage, 'changes' | 'pieces'> & { readonly bytes: number };

/** The number of new file services for which one part sends its changes again. */
const restartsMax = 5;

/**
 * Sends the changes and the results of a part to the submitter. They are durable there when this function returns.
 * @throws the failure of the line; Fault if only some changes were made; Error if the service restarts again and again, or if the content
 * cannot be read.
 */
export async function returnChanges(line: ServiceLine, changes: readonly ViewChange[], results: Buffer): Promise<void> {
  for (let restarts = 0; restarts <= restartsMax; restarts += 1) if (await tryToReturn(line, changes, results)) return;
  throw new Error('the file service has restarted each time that the files of the part were returned');
}

async function tryToReturn(line: ServiceLine, changes: readonly ViewChange[], results: Buffer): Promise<boolean> {
  const isDone = async (request: FileRequest): Promise<boolean> => {
    const reply = await line.ask(request, 'done', 'restart');
    if (reply.answer === 'done' && reply.failure !== undefined) throw createReplayFault(reply.failure);
    return reply.answer === 'done';
  };
  for (let offset = 0; offset < results.length; offset += fileMessageBytes) {
    const content = results.toString('base64', offset, offset + fileMessageBytes);
    if (!(await isDone({ ask: 'save', offset, content }))) return false;
  }
  let steps = 0;
  for await (const loads of groupLoads(listLoads(changes))) {
    const [staged, pieces] = [loads.flatMap((load) => load.changes), loads.flatMap((load) => load.pieces)];
    if (!(await isDone({ ask: 'stage', step: steps, changes: staged, pieces }))) return false;
    steps += 1;
  }
  return isDone({ ask: 'apply', steps, resultBytes: results.length });
}

async function* listLoads(changes: readonly ViewChange[]): AsyncGenerator<Load> {
  for (const { change } of changes)
    yield { changes: [change], pieces: [], bytes: Buffer.byteLength(JSON.stringify(change)) };
  for (const [change, { content }] of changes.entries())
    for (const [start, end] of content?.ranges ?? []) {
      let offset = start;
      const stream = createReadStream(content!.file, { start, end: end - 1, highWaterMark: fileBlockBytes });
      for await (const chunk of stream as AsyncIterable<Buffer>) {
        yield { changes: [], pieces: [{ change, offset, content: chunk.toString('base64') }], bytes: chunk.length };
        offset += chunk.length;
      }
    }
}

async function* groupLoads(loads: AsyncIterable<Load>): AsyncGenerator<Load[]> {
  let group: Load[] = [];
  let bytes = 0;
  for await (const load of loads) {
    if (group.length === fileMessagePaths || bytes + load.bytes > fileMessageBytes) {
      yield group;
      [group, bytes] = [[], 0];
    }
    group.push(load);
    bytes += load.bytes;
  }
  yield group;
}
