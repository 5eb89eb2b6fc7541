import { Controller, Get, Head, HttpCode, Inject, Param, Post, Put, Req, Res } from '@nestjs/common';
import { Fault, type ObjectView, digestSchema, limits, missingObjectsSchema, parseValid } from '@das/contracts';
import { ObjectClient, createObjectNotFoundFault } from '@das/objects';
import { CLOCK } from '@das/platform';
import type { Clock } from '@das/kernel';
import type { Request, Response } from 'express';
import { readJson } from '../body/body.js';
import { readUpload } from '../body/upload-body.js';
import { sendObject } from './send-object.js';

/** Maximum size of a list of digests as JSON (bytes). */
const listBytesMax = 128 * 1024;

/** Stores and returns objects: input files, output files and other data of jobs. */
@Controller('v1/objects')
export class ObjectsController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly objects: ObjectClient,
  ) {}

  @Post()
  store(@Req() request: Request): Promise<ObjectView> {
    return this.objects.store(readUpload(request));
  }

  @Post('missing')
  @HttpCode(200)
  async findMissing(@Req() request: Request): Promise<{ sha256: string[] }> {
    const body = await readJson(request, this.clock, listBytesMax);
    const { sha256 } = parseValid(missingObjectsSchema, body, 'the body');
    const found = (await this.objects.find(sha256)).filter(({ doubted }) => doubted !== true);
    const stored = new Set(found.map((object) => object.sha256));
    return { sha256: [...new Set(sha256)].filter((name) => !stored.has(name)) };
  }

  /** Stores an object with a known digest. With `Content-Range`, continues an interrupted upload. */
  @Put(':sha256')
  async put(
    @Param('sha256') name: string,
    @Req() request: Request,
    @Res({ passthrough: true }) response: Response,
  ): Promise<ObjectView> {
    const sha256 = parseName(name);
    const [stored] = await this.objects.find([sha256]);
    if (stored !== undefined && stored.doubted !== true) {
      response.status(200);
      return { sha256, bytes: stored.bytes };
    }
    response.status(201);
    const start = parseStart(request.get('content-range'));
    if (start === 0) return this.objects.store(readUpload(request), { sha256 });
    const partial = await this.objects.findPartial(sha256);
    const expected = (partial?.pages ?? 0) * limits.pageBytesMax;
    // The client has asked with HEAD where to continue (`start`). Since then, another client may have stored more pages. So `start` may be
    // less than `expected`.
    if (partial === undefined || start > expected || start % limits.pageBytesMax !== 0)
      throw new Fault('REQUEST_INVALID', `the upload cannot continue at byte ${start}`, {
        field: 'Content-Range',
        expected: `bytes ${expected}-…, as in the header das-stored of HEAD`,
      });
    return this.objects.store(readUpload(request), {
      sha256,
      partial: { ...partial, pages: start / limits.pageBytesMax },
    });
  }

  @Head(':sha256')
  async check(@Param('sha256') name: string, @Res() response: Response): Promise<void> {
    const sha256 = parseName(name);
    const [stored] = await this.objects.find([sha256]);
    if (stored !== undefined && stored.doubted !== true) {
      response.setHeader('Content-Length', String(stored.bytes));
      response.status(200).end();
      return;
    }
    const partial = await this.objects.findPartial(sha256);
    response.setHeader('das-stored', String((partial?.pages ?? 0) * limits.pageBytesMax));
    throw createObjectNotFoundFault(sha256);
  }

  @Get(':sha256')
  async read(@Param('sha256') name: string, @Req() request: Request, @Res() response: Response): Promise<void> {
    await sendObject(this.objects, await this.objects.get(parseName(name)), request, response);
  }
}

function parseName(name: string): string {
  const parsed = digestSchema.safeParse(name);
  if (parsed.success) return parsed.data;
  throw new Fault('REQUEST_INVALID', 'the name of an object is its SHA-256', {
    field: 'sha256',
    expected: '64 characters (0-9, a-f)',
  });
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
