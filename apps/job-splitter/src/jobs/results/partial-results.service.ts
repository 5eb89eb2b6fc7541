import { Injectable } from '@nestjs/common';
import { Fault, type JobRecord, hasOutput, readOutput, splitPages } from '@das/contracts';
import type { RowPosition } from '@das/store-core';
import { StoreClient } from '@das/store-client';
import { type BytesPage, readPages } from '../../shared/read-pages.js';
import { type LinePosition, labelLines } from '../item-lines.js';
import { createRestartFault } from '../../shared/restarts.js';
import { parseCursor } from './cursor.js';

/** Position in the partial results: the generation of the job, the last returned row, and the next line. */
type PartialPosition = RowPosition & LinePosition & { readonly generation: number };

/** The number of an item, and the JSON text of its result or of its error. */
export interface ItemResult {
  readonly item: number;
  readonly result: string;
  readonly isFailure?: boolean;
}

const beginning: LinePosition = { item: 0, isOpen: false };

/** Reads the results of single items, as `{"item":16,"value":…}`. The job can be in any state. */
@Injectable()
export class PartialResultsService {
  constructor(private readonly store: StoreClient) {}

  /**
   * Returns one page of the results of single items. The failed items of a command have output, so they are included by default.
   * @throws Fault REQUEST_INVALID if the job does not run `map`, or if `reduce` merges the results of the items; JOB_RESTARTED if the
   * position belongs to an earlier generation.
   */
  async readPage(
    { spec }: JobRecord,
    cursor: string | undefined,
    skipFailed = !hasOutput(spec),
  ): Promise<BytesPage<string>> {
    const after = cursor === undefined ? undefined : parsePosition(cursor);
    checkItemResults(spec, 'partial');
    const position = after && { from: after.from, seq: after.seq };
    const request = { job: spec.job, kind: 'map' as const, bucket: 0, skipFailed, after: position };
    const { body, raw } = await this.store.ask(readOutput, request);
    const { generation } = body;
    if (after !== undefined && after.generation !== generation) throw createRestartFault(generation);
    const labelled = labelLines(body.rows, raw, after ?? beginning);
    const last = body.rows.at(-1);
    const next =
      body.more && last !== undefined
        ? formatPosition({ generation, from: last.from, seq: last.seq, ...labelled.position })
        : undefined;
    return { bytes: labelled.bytes, next };
  }

  /** Yields the results of all items that have succeeded, page by page. `withFailed` adds the errors. @throws the faults of {@link readPage}. */
  async *readAll(record: JobRecord, withFailed = false): AsyncGenerator<ItemResult[], void> {
    const pages = readPages(this.store, (cursor: string | undefined) => this.readPage(record, cursor, !withFailed));
    for await (const lines of splitPages(pages)) yield lines.map(parseResultLine);
  }
}

/** @throws Fault REQUEST_INVALID for `field` if the job does not run `map`, or if `reduce` merges the results of the items. */
export function checkItemResults({ job, functions }: JobRecord['spec'], field: string): void {
  if (!functions.map || functions.reduce)
    throw new Fault('REQUEST_INVALID', `the items of job ${job} have no results of their own`, {
      field,
      expected: 'a job with map and without reduce',
    });
}

/** Parses a line `{"item":…,"value":…}` or `{"item":…,"error":…}`. The item is NaN for any other line. */
export function parseResultLine(line: string): ItemResult {
  // A pattern with groups would take a second for a million lines.
  const comma = line.indexOf(',');
  const isFailure = line.startsWith(',"error":', comma);
  const isValid = line.startsWith('{"item":') && (isFailure || line.startsWith(',"value":', comma));
  return {
    item: isValid ? Number(line.slice('{"item":'.length, comma)) : NaN,
    result: line.slice(comma + ',"value":'.length, -1),
    isFailure,
  };
}

/**
 * Formats a position as a cursor: `<generation>.<from>.<seq>.<item>`. With `+` at the end, the next page begins in the
 * middle of the item's result.
 */
const formatPosition = ({ generation, from, seq, item, isOpen }: PartialPosition): string =>
  `${generation}.${from}.${seq}.${item}${isOpen ? '+' : ''}`;

/** @throws Fault REQUEST_INVALID. */
function parsePosition(cursor: string): PartialPosition {
  const [generation = 0, from = 0, seq = 0, item = 0] = parseCursor(cursor.replace(/\+$/, ''), 4);
  return { generation, from, seq, item, isOpen: cursor.endsWith('+') };
}
