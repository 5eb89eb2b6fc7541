import type { FileItem, JobSpec } from '@das/contracts';
import { fileMessageBytes, fileMessagePaths, transferRequestItems } from '@das/contracts/file-protocol';
import type { AttemptFileSession } from './attempt-file-session.js';

/** The items of a part, as the store has them. `from` is the number of the first one, from 0. */
export interface PartItems {
  readonly from: number;
  readonly texts: readonly string[];
  readonly areFiles: boolean;
}

/** Collects the JSON texts of a part whose first item has the number `from`. */
export async function readPartItems(
  { input }: JobSpec,
  from: number,
  items: AsyncIterable<string>,
): Promise<PartItems> {
  const texts = await Array.fromAsync(items);
  return { from, texts, areFiles: input.kind === 'blocks' && input.files === true };
}

/** Returns the given paths whose changes GNU parallel would leave on the host (ADR 30). @throws the failure of the session. */
export async function findCopies(
  session: AttemptFileSession,
  { from, texts, areFiles }: PartItems,
  changed: readonly string[],
): Promise<Set<string>> {
  const copies = new Set<string>();
  for (const { start, items } of listBatches(areFiles ? texts.map(omitContent) : texts))
    for (let at = 0; at < changed.length; at += fileMessagePaths) {
      const paths = changed.slice(at, at + fileMessagePaths);
      const reply = await session.ask({ ask: 'sentInputs', from: from + start, items, areFiles, paths }, 'sentInputs');
      for (const path of reply.paths) copies.add(path);
    }
  return copies;
}

/** A block of `--pipe` carries its content, and has no path. */
export function omitContent(json: string): string {
  return JSON.stringify({ path: (JSON.parse(json) as FileItem).path ?? '' });
}

/** An item that exceeds a request fits into no command, so it names no file. */
export function listBatches(texts: readonly string[]): { readonly start: number; readonly items: string[] }[] {
  const batches = [{ start: 0, items: [] as string[] }];
  let chars = 0;
  for (const [start, text] of texts.entries()) {
    const item = text.length > fileMessageBytes ? '""' : text;
    chars += item.length;
    if (chars > fileMessageBytes || batches.at(-1)!.items.length === transferRequestItems) {
      batches.push({ start, items: [] });
      chars = item.length;
    }
    batches.at(-1)!.items.push(item);
  }
  return batches;
}
