import { Injectable } from '@nestjs/common';
import {
  Fault,
  type FileList,
  type OutputFile,
  fileBuckets,
  findFileRowStart,
  isSandboxed,
  limits,
  outputFileSchema,
  readOutput,
  nameItem,
} from '@das/contracts';
import type { JobId } from '@das/kernel';
import { StoreClient } from '@das/store-client';
import { apiLimits } from '../../shared/config.js';

/** The position of a file in the list: its row of output, and its line in that row. */
interface FilePosition {
  readonly bucket: number;
  readonly from: number;
  readonly seq: number;
  readonly line: number;
}

interface PlacedFile {
  readonly file: OutputFile;
  readonly position: FilePosition;
}

const start: FilePosition = { bucket: 0, from: -1, seq: 0, line: -1 };
/** Returns the position before the row that lists the files of an item. */
const findStartOf = (item: number): FilePosition => ({ ...start, from: findFileRowStart(item), seq: -1 });

/** Maximum number of files that one request searches. */
const searchedMax = 100_000;

interface FileFilter {
  readonly fromItem?: number | undefined;
  readonly search?: string | undefined;
}

/** Lists the files that the parts of a job have written. Only files of committed parts are visible. */
@Injectable()
export class JobFilesService {
  constructor(private readonly store: StoreClient) {}

  /**
   * Returns a page of the list, ordered by item and path. `after` is the value `next` of the previous page. A page with long paths has
   * fewer than `limit` files, so that it fits into a NATS message.
   * @throws Fault REQUEST_INVALID.
   */
  async readPage(
    job: JobId,
    limit: number,
    after: string | undefined,
    { fromItem = 0, search = '' }: FileFilter = {},
    readMax = searchedMax,
  ): Promise<FileList> {
    const files: OutputFile[] = [];
    const text = search.toLowerCase();
    let last: FilePosition | undefined;
    let bytes = 0;
    let read = 0;
    const first = after === undefined ? findStartOf(fromItem) : parsePosition(after);
    for await (const { file, position } of this.list(job, first)) {
      const matches = (file.item ?? Infinity) >= fromItem && file.path.toLowerCase().includes(text);
      if (matches) bytes += Buffer.byteLength(JSON.stringify(file));
      const isFull = matches && (files.length >= limit || bytes > limits.pageBytesMax);
      if (last !== undefined && (isFull || read >= readMax)) return { files, next: formatPosition(last) };
      if (matches) files.push(file);
      last = position;
      read += 1;
    }
    return { files };
  }

  /**
   * Returns the file with this path. If several items have written it, returns the file of the first of these items.
   * @throws Fault NOT_FOUND.
   */
  async find(job: JobId, path: string, item: number | undefined): Promise<OutputFile> {
    const after = item === undefined ? start : findStartOf(item);
    for await (const { file } of this.list(job, after)) {
      // The list is ordered by item, and the files of steps come last. So stop at the first file of a later item or of a step.
      if (item !== undefined && (file.item === undefined || file.item > item)) break;
      if (file.path === path && (item === undefined || file.item === item)) return file;
    }
    const whose = item === undefined ? `job ${job}` : `${nameItem(item)} of job ${job}`;
    const { spec } = (await this.store.readJob(job)).record;
    throw new Fault('NOT_FOUND', `${whose} has no file ${JSON.stringify(path.slice(0, 200))}`, {
      field: 'path',
      hint: !isSandboxed(spec)
        ? 'this job ran outside a sandbox, so no file is collected; its files are where its items wrote them'
        : 'GET /v1/jobs/{id}/files lists the files; the job must have been submitted with "outputFiles": true',
    });
  }

  /** Yields all files after a position. Retries while the store is unavailable. */
  async *list(job: JobId, after: FilePosition = start): AsyncGenerator<PlacedFile, void> {
    for (let { bucket } = after; bucket < fileBuckets.length; bucket++) {
      const first = bucket === after.bucket ? after : start;
      // The position can be in the middle of a row. So read this row again, and skip the files before the position.
      let row = first.line < 0 ? { from: first.from, seq: first.seq } : { from: first.from, seq: first.seq - 1 };
      for (let more = true; more;) {
        const request = { job, kind: 'files' as const, bucket, skipFailed: false, after: row };
        const { body, raw } = await this.store.retry(apiLimits.storeAwayMaxMs, () =>
          this.store.ask(readOutput, request),
        );
        let at = 0;
        for (const { from, seq, bytes } of body.rows) {
          const isFirst = from === first.from && seq === first.seq;
          const lines = Buffer.from(raw.subarray(at, at + bytes))
            .toString()
            .split('\n')
            .slice(0, -1);
          at += bytes;
          for (const [line, text] of lines.entries())
            if (!isFirst || line > first.line)
              yield { file: outputFileSchema.parse(JSON.parse(text)), position: { bucket, from, seq, line } };
          row = { from, seq };
        }
        more = body.more && body.rows.length > 0;
      }
    }
  }
}

const formatPosition = ({ bucket, from, seq, line }: FilePosition): string => [bucket, from, seq, line].join('.');

function parsePosition(text: string): FilePosition {
  const [, ...numbers] = /^(\d)\.(\d{1,15})\.(\d{1,9})\.(\d{1,9})$/.exec(text) ?? [];
  const [bucket, from, seq, line] = numbers.map(Number);
  if (bucket !== undefined && from !== undefined && seq !== undefined && line !== undefined)
    return { bucket, from, seq, line };
  throw new Fault('REQUEST_INVALID', 'after: not a position in the list', {
    field: 'after',
    expected: '`next` of the previous page',
  });
}
