import { Controller, Req, Res } from '@nestjs/common';
import { Fault, type ObjectView, type RequestOf, api, limits } from '@das/contracts';
import { PackReader, createObjectNotFoundFault } from '@das/objects';
import type { Request, Response } from 'express';
import { readUpload } from '../body/upload-body.js';
import { sendContent, sendObject } from './send-object.js';
import { type Call, Serves } from '../operations/serves.js';
import { getCaller } from '../shared/caller.js';
import { UserObjects } from './user-objects.js';

/** Stores and returns objects: input files, output files and other data of jobs. */
@Controller()
export class ObjectsController {
  constructor(private readonly objects: UserObjects) {}

  @Serves(api.storeObject)
  store(_: object, @Req() request: Request): Promise<ObjectView> {
    return this.objects.open(getCaller(request)).store(readUpload(request));
  }

  @Serves(api.findMissingObjects)
  async findMissing({ sha256 }: RequestOf<typeof api.findMissingObjects>, { caller }: Call) {
    const found = (await this.objects.open(caller).find(sha256)).filter(({ doubted }) => doubted !== true);
    const stored = new Set(found.map((object) => object.sha256));
    return { sha256: [...new Set(sha256)].filter((name) => !stored.has(name)) };
  }

  /** Stores an object with a known digest. With `Content-Range`, continues an interrupted upload. */
  @Serves(api.putObject)
  async put(
    { sha256 }: RequestOf<typeof api.putObject>,
    @Res({ passthrough: true }) response: Response,
  ): Promise<ObjectView> {
    const objects = this.objects.open(getCaller(response.req));
    const [stored] = await objects.find([sha256]);
    if (stored !== undefined && stored.doubted !== true) {
      response.status(200);
      return { sha256, bytes: stored.bytes };
    }
    response.status(201);
    const start = parseStart(response.req.get('content-range'));
    if (start === 0) return objects.store(readUpload(response.req), { sha256 });
    const partial = await objects.findPartial(sha256);
    const expected = (partial?.pages ?? 0) * limits.pageBytesMax;
    // The client has asked with HEAD where to continue (`start`). Since then, another client may have stored more pages. So `start` may be
    // less than `expected`.
    if (partial === undefined || start > expected || start % limits.pageBytesMax !== 0)
      throw new Fault('REQUEST_INVALID', `the upload cannot continue at byte ${start}`, {
        field: 'Content-Range',
        expected: `bytes ${expected}-…, as in the header das-stored of HEAD`,
      });
    return objects.store(readUpload(response.req), {
      sha256,
      partial: { ...partial, pages: start / limits.pageBytesMax },
    });
  }

  @Serves(api.checkObject)
  async check({ sha256 }: RequestOf<typeof api.checkObject>, @Res() response: Response): Promise<void> {
    const objects = this.objects.open(getCaller(response.req));
    const [stored] = await objects.find([sha256]);
    if (stored !== undefined && stored.doubted !== true) {
      response.setHeader('Content-Length', String(stored.bytes));
      response.setHeader('das-key', stored.key);
      response.status(200).end();
      return;
    }
    const partial = await objects.findPartial(sha256);
    response.setHeader('das-stored', String((partial?.pages ?? 0) * limits.pageBytesMax));
    throw createObjectNotFoundFault(sha256);
  }

  @Serves(api.reportDamagedObject)
  async reportDamage({ sha256 }: RequestOf<typeof api.reportDamagedObject>, @Req() request: Request): Promise<object> {
    await this.objects.open(getCaller(request)).reportCorruption(sha256);
    return {};
  }

  @Serves(api.getPackedFile)
  async readPacked(
    { sha256, bytes, ...pack }: RequestOf<typeof api.getPackedFile>,
    @Res() response: Response,
  ): Promise<void> {
    const objects = this.objects.open(getCaller(response.req));
    await sendContent(await new PackReader(objects).read({ sha256, bytes, pack }), sha256, response);
  }

  @Serves(api.getObject)
  async read({ sha256 }: RequestOf<typeof api.getObject>, @Res() response: Response): Promise<void> {
    const objects = this.objects.open(getCaller(response.req));
    await sendObject(objects, await objects.get(sha256), response);
  }
}

/**
 * Returns N of `bytes N-M/TOTAL`: the position at which an upload continues. The request must contain all bytes from this position to the
 * end of the object.
 */
function parseStart(range: string | undefined): number {
  if (range === undefined) return 0;
  const [, start, last, total] = /^bytes (\d{1,15})-(\d{1,15})\/(\d{1,15}|\*)$/.exec(range) ?? [];
  if (start !== undefined && (total === '*' || Number(last) + 1 === Number(total))) return Number(start);
  throw new Fault('REQUEST_INVALID', 'the header Content-Range is not valid', {
    field: 'Content-Range',
    expected: 'bytes FIRST-LAST/TOTAL, where LAST is the last byte of the object',
  });
}
