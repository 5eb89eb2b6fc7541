import { type JobRecord, type OutputKind, readItems, readOutput } from '@das/contracts';
import type { StoreClient } from '@das/store-client';

type Store = Pick<StoreClient, 'ask'>;

/** Yields the JSON texts of the first `items` items of a job, in order. */
export async function* readItemLines(
  store: Store,
  { spec: { job, input }, generation, items }: Pick<JobRecord, 'spec' | 'generation' | 'items'>,
): AsyncGenerator<string, void> {
  for (let from = 0; from < items;) {
    if (input.kind === 'range') {
      yield String(input.from + from++);
      continue;
    }
    const { body, raw } = await store.ask(readItems, { job, generation, from, to: items });
    if (body.to <= from) return;
    yield* new TextDecoder().decode(raw).split('\n').slice(0, -1);
    from = body.to;
  }
}

/** A line of output with its line end. In the output of `map`, `item` is the item whose result it is. */
export interface OutputLine {
  readonly item: number;
  readonly bytes: Buffer;
}

/** Yields the lines that the successful items of a job have written, page by page. A line can be divided between rows and pages. */
export async function* readOutputLines(
  store: Store,
  { spec: { job } }: JobRecord,
  kind: OutputKind,
): AsyncGenerator<OutputLine[], void> {
  let [item, begun] = [0, [] as Uint8Array[]];
  for (let after: { from: number; seq: number } | undefined, more = true; more;) {
    const { body, raw } = await store.ask(readOutput, { job, kind, bucket: 0, skipFailed: true, after });
    const lines: OutputLine[] = [];
    let at = 0;
    for (const { from, seq, bytes } of body.rows) {
      if (seq === 0) item = from;
      let rest = raw.subarray(at, (at += bytes));
      for (let end; (end = rest.indexOf(10) + 1) > 0; rest = rest.subarray(end), begun = [])
        lines.push({ item: item++, bytes: Buffer.concat([...begun, rest.subarray(0, end)]) });
      begun.push(rest);
      after = { from, seq };
    }
    more = body.more && body.rows.length > 0;
    yield lines;
  }
}
