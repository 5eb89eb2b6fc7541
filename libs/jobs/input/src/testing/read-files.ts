import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { InputSummary } from '../core/input-summary.js';
import { type ReadOptions, readItems } from '../read-items.js';

async function* toChunks(content: string | Buffer, size: number): AsyncGenerator<Uint8Array, void> {
  const bytes = Buffer.from(content);
  for (let at = 0; at < bytes.length; at += size) yield bytes.subarray(at, at + size);
}

/** Opens files, given by name and content. They arrive in chunks of `chunkBytes`. */
export function openFiles(
  contents: Readonly<Record<string, string | Buffer>>,
  { chunkBytes = 5, ...options }: Partial<ReadOptions> & { readonly chunkBytes?: number } = {},
) {
  const files = Object.entries(contents).map(([name, content]) => ({ name, bytes: toChunks(content, chunkBytes) }));
  const defaults = { format: 'auto', readsLines: false, itemBytesMax: 1_000, summary: new InputSummary() } as const;
  return readItems(Readable.from(files), { ...defaults, ...options });
}

/** Returns the items of files as a script gets them, and the description of the input. */
export async function readFiles(...[contents, options]: Parameters<typeof openFiles>) {
  const summary = new InputSummary();
  const items: unknown[] = [];
  for await (const { format, lines } of openFiles(contents, { ...options, summary }))
    for (const line of (await text(Readable.from(lines))).match(/[^\n]*\n|[^\n]+/g) ?? [])
      if (format === 'lines') items.push(line.replace(/\n$/, ''));
      else if (line.trim() !== '') items.push(JSON.parse(line));
  return { items, summary: summary.toString() };
}
