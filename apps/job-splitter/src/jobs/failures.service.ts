import { Injectable } from '@nestjs/common';
import {
  type FailuresView,
  type ItemOutput,
  type JobRecord,
  type PartView,
  limits,
  listParts,
  partIdSchema,
} from '@das/contracts';
import type { JobId, PartId } from '@das/kernel';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../shared/config.js';
import type { BytesPage } from '../shared/read-pages.js';
import { type FailedPart, FailureGroups, countFailed, toGroupId } from './failure-groups.js';
import { readItemTexts, toShownItem } from './item-texts.js';
import { ItemOutputsService } from './results/item-outputs.service.js';
import { createRestartFault } from '../shared/restarts.js';
import { createCursorFault } from './results/cursor.js';

/** The last part of a page, and the generation of the job when the page was read. */
interface FailuresPosition {
  readonly generation: number;
  readonly part: PartId;
}

/** Maximum number of failures in one request to the store. */
const pageMax = 1_000;
const isFailed = (part: PartView): part is FailedPart => part.failure !== undefined;

/** Reads which items of a job failed, and why. The job may still be running. */
@Injectable()
export class FailuresService {
  constructor(
    private readonly store: StoreClient,
    private readonly output: ItemOutputsService,
  ) {}

  /** Returns the failures in groups. Reads at most `failuresMax` failures. */
  async readGroups(id: string): Promise<FailuresView> {
    const { record, counts } = await this.store.readJob(id);
    const groups = new FailureGroups();
    let after: FailuresPosition | undefined;
    for (let read = 0; read < apiLimits.failuresMax;) {
      const { parts, generation, more } = await this.#read(record.spec.job, after, pageMax);
      for (const part of parts) groups.add(part);
      read += parts.length;
      const last = parts.at(-1);
      if (!more || last === undefined) break;
      after = { generation, part: last.part };
    }
    const largest = groups.listLargest();
    const listed = largest.reduce((sum, { items }) => sum + items, 0);
    return { groups: largest, more: Math.max(0, (counts?.failed ?? 0) - listed) };
  }

  /**
   * Returns one page of all failures, or of those in one group: `{"item":17,"input":…,"error":{…}}`. A failed step has `part` instead of `item`.
   * @throws Fault REQUEST_INVALID if the cursor is not valid; JOB_RESTARTED if the cursor belongs to an earlier generation.
   */
  async readPage(record: JobRecord, cursor: string | undefined, group?: string): Promise<BytesPage<string>> {
    const after = cursor === undefined ? undefined : parseCursor(cursor);
    const { parts: read, generation, more } = await this.#read(record.spec.job, after, 100);
    const parts = read.filter((part) => group === undefined || toGroupId(part) === group);
    const items = parts.filter((part) => countFailed(part) === 1).map(({ from }) => from);
    const texts = await readItemTexts(this.store, { ...record, generation }, items);
    const findOutput = this.output.createFailureReader(record);
    const lines: Uint8Array[] = [];
    let bytes = 0;
    for (const part of parts) {
      const output = countFailed(part) === 1 ? await findOutput(part.from) : undefined;
      const line = Buffer.from(formatFailure(part, toShownItem(record, texts.get(part.from)), output));
      if (lines.length > 0 && bytes + line.length > limits.pageBytesMax) break;
      bytes += line.length;
      lines.push(line);
    }
    const isCut = lines.length < parts.length;
    const last = isCut ? parts[lines.length - 1] : read.at(-1);
    const isComplete = last === undefined || (!more && !isCut);
    return { bytes: Buffer.concat(lines), next: isComplete ? undefined : `${generation}.${last.part}` };
  }

  async #read(job: JobId, after: FailuresPosition | undefined, limit: number) {
    const { body } = await this.store.ask(listParts, { job, limit, after: after?.part, failedOnly: true });
    const { generation, more } = body;
    if (after !== undefined && after.generation !== generation) throw createRestartFault(generation);
    return { parts: body.parts.filter(isFailed), generation, more };
  }
}

function parseCursor(cursor: string): FailuresPosition {
  const [, generation, rest] = /^(\d{1,15})\.(.+)$/.exec(cursor) ?? [];
  const part = partIdSchema.safeParse(rest);
  if (part.success) return { generation: Number(generation), part: part.data };
  throw createCursorFault();
}

/** Formats a failure as one line. The input is inserted as text, so that its numbers keep all digits. */
function formatFailure(part: FailedPart, text: string | undefined, output: ItemOutput | undefined): string {
  const { item: _, itemText: __, part: ___, ...error } = part.failure;
  const place = countFailed(part) === 1 ? `"item":${part.from}` : `"part":${JSON.stringify(part.part)}`;
  return `{${place}${text === undefined ? '' : `,"input":${text}`},"error":${JSON.stringify({ ...error, output })}}\n`;
}
