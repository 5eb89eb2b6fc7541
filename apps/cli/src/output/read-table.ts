import type { ClusterClient } from '@das/api-client';
import { type RequestOf, api, guardedCellsHeader } from '@das/contracts';
import { readWholeLines } from '../client/read-whole-lines.js';
import type { Context } from '../context.js';

type Request = Pick<RequestOf<typeof api.getRows>, 'format' | 'rawCells'> & {
  readonly job: string;
  readonly partial?: true;
};

/** Yields a table of results. A note then says how many cells were changed, so that no spreadsheet runs them. */
export async function* readTable(
  { note }: Context,
  client: ClusterClient,
  request: Request,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array, void> {
  let count = '0';
  const onHeaders = (headers: Pick<Headers, 'get'>): void => {
    count = headers.get(guardedCellsHeader) ?? '0';
  };
  yield* readWholeLines(client, api.getRows, request, { signal, onHeaders });
  if (count === '0') return;
  const cells =
    { '1': '1 cell has', unknown: 'each cell that looks like a formula has' }[count] ?? `${count} cells have`;
  note(
    `${cells} a leading ' so that no spreadsheet runs the text; to keep it unchanged, write .xlsx or add --raw-cells`,
  );
}
