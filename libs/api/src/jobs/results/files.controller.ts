import { basename } from 'node:path';
import { Controller, Get, Param, Query, Req, Res } from '@nestjs/common';
import type { FileList } from '@das/contracts';
import { ObjectClient } from '@das/objects';
import type { Request, Response } from 'express';
import { JobStoreClient } from '../../shared/job-store-client.js';
import { JobFiles } from './job-files.js';
import { toTar } from './tar.js';
import { fileQuery, filesQuery, parseQuery } from '../../openapi/query.js';
import { sendObject } from '../../objects/send-object.js';
import { sendPages } from '../../shared/streaming.js';

/** The files that the script of a job has written. */
@Controller('v1/jobs/:id')
export class FilesController {
  constructor(
    private readonly store: JobStoreClient,
    private readonly files: JobFiles,
    private readonly objects: ObjectClient,
  ) {}

  @Get('files')
  async list(@Param('id') id: string, @Query() query: unknown): Promise<FileList> {
    const { limit, after } = parseQuery(filesQuery, query);
    return this.files.readPage(await this.store.resolve(id), limit, after);
  }

  @Get('files.tar')
  async getArchive(@Param('id') id: string, @Res() response: Response): Promise<void> {
    const { job } = (await this.store.readJob(id)).record.spec;
    response.type('application/x-tar').attachment(`${job}.tar`);
    await sendPages(response, toTar(this.files.list(job), this.objects));
  }

  @Get('files/*path')
  async read(
    @Param('id') id: string,
    @Param('path') path: string | string[],
    @Query() query: unknown,
    @Req() request: Request,
    @Res() response: Response,
  ): Promise<void> {
    const { item } = parseQuery(fileQuery, query);
    const file = await this.files.find(await this.store.resolve(id), [path].flat().join('/'), item);
    response.attachment(basename(file.path));
    await sendObject(this.objects, await this.objects.get(file.sha256), request, response);
  }
}
