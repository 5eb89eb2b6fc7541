import { basename } from 'node:path';
import { Controller, Req, Res } from '@nestjs/common';
import { type RequestOf, api, hasOwnObject } from '@das/contracts';
import { toDate } from '@das/kernel';
import { PackReader } from '@das/objects';
import { StoreClient } from '@das/store-client';
import type { Request, Response } from 'express';
import { JobFiles } from './job-files.js';
import { toTar } from './tar.js';
import { sendContent, sendObject } from '../../objects/send-object.js';
import { UserObjects } from '../../objects/user-objects.js';
import { getCaller } from '../../shared/caller.js';
import { sendPages } from '../../shared/streaming.js';
import { Serves } from '../../operations/serves.js';

/** The files that the script of a job has written. */
@Controller()
export class FilesController {
  constructor(
    private readonly store: StoreClient,
    private readonly files: JobFiles,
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
  async read(
    { job, path, item }: RequestOf<typeof api.getFile>,
    @Req() request: Request,
    @Res() response: Response,
  ): Promise<void> {
    const file = await this.files.find(await this.store.resolve(job), path, item);
    response.attachment(basename(file.path));
    const objects = this.objects.open(getCaller(request));
    if (hasOwnObject(file)) await sendObject(objects, await objects.get(file.sha256), request, response);
    else await sendContent(await new PackReader(objects).read(file), file.sha256, request, response);
  }
}
