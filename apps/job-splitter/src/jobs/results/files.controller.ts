import { basename } from 'node:path';
import { api, hasOwnObject, type OutputFile, type RequestOf } from '@das/contracts';
import { PackReader, type ObjectClient } from '@das/objects';
import { Controller, Res } from '@nestjs/common';
import { toDate } from '@das/kernel';
import { StoreClient } from '@das/store-client';
import type { Response } from 'express';
import { Header, Pax } from 'tar';
import { JobFilesService } from './job-files.service.js';
import { sendContent, sendObject } from '../../objects/send-object.js';
import { UserObjects } from '../../objects/user-objects.js';
import { getCaller } from '../../shared/caller.js';
import { sendPages } from '../../shared/streaming.js';
import { Serves } from '../../operations/serves.js';

const blockBytes = 512;

/**
 * Yields a tar archive of files. Only a few pages are in memory. If several items wrote the same path, the archive contains all of these
 * files, and unpacking keeps the last one. All entries get the time `mtime`.
 */
export async function* toTar(
  files: AsyncIterable<{ readonly file: OutputFile }>,
  objects: ObjectClient,
  mtime: Date,
): AsyncGenerator<Uint8Array, void> {
  const packs = new PackReader(objects);
  for await (const { file } of files) {
    yield toHead(file, mtime);
    yield* hasOwnObject(file) ? objects.read(file.sha256) : [await packs.read(file)];
    yield Buffer.alloc((blockBytes - (file.bytes % blockBytes)) % blockBytes);
  }
  yield Buffer.alloc(2 * blockBytes);
}

/** Returns the header of a file. A long path, or one with special characters, needs an extended header before it. */
function toHead({ path, bytes: size, executable }: OutputFile, mtime: Date): Buffer {
  const facts = { path, size, mtime, mode: executable === true ? 0o755 : 0o644, type: 'File' as const };
  const head = Buffer.alloc(blockBytes);
  const needsMore = new Header(facts).encode(head);
  return needsMore ? Buffer.concat([new Pax({ path, size }).encode(), head]) : head;
}

/** The files that the script of a job has written. */
@Controller()
export class FilesController {
  constructor(
    private readonly store: StoreClient,
    private readonly files: JobFilesService,
    private readonly objects: UserObjects,
  ) {}

  @Serves(api.listFiles)
  async list({ job, limit, after, ...filter }: RequestOf<typeof api.listFiles>) {
    return this.files.readPage(await this.store.resolve(job), limit, after, filter);
  }

  @Serves(api.getFilesAsTar)
  async getArchive({ job: id }: RequestOf<typeof api.getFilesAsTar>, @Res() response: Response): Promise<void> {
    const { spec, finishedAt, createdAt } = (await this.store.readJob(id)).record;
    const { job } = spec;
    response.type('application/x-tar').attachment(`${job}.tar`);
    const objects = this.objects.open(getCaller(response.req));
    await sendPages(response, toTar(this.files.list(job), objects, toDate(finishedAt ?? createdAt)));
  }

  @Serves(api.getFile)
  async read({ job, path, item }: RequestOf<typeof api.getFile>, @Res() response: Response): Promise<void> {
    const file = await this.files.find(await this.store.resolve(job), path, item);
    response.attachment(basename(file.path));
    const objects = this.objects.open(getCaller(response.req));
    if (hasOwnObject(file)) await sendObject(objects, await objects.get(file.sha256), response);
    else await sendContent(await new PackReader(objects).read(file), file.sha256, response);
  }
}
