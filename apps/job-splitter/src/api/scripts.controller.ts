import { Controller, Get, HttpCode, Inject, Param, Post, Query, Req, Res } from '@nestjs/common';
import { JobStoreClient, itemsQuery, noQuery, parseQuery, readItemTexts, readJson } from '@das/api';
import {
  type OptionField,
  type ScriptInspection,
  inspectionRequestSchema,
  optionFields,
  parseValid,
} from '@das/contracts';
import { formatExactJson } from '@das/input';
import { type Clock, getErrorMessage } from '@das/kernel';
import { CLOCK } from '@das/platform';
import type { Request, Response } from 'express';
import { toParamsSchema } from '../submission/params.js';
import { Scripts } from '../submission/scripts.js';
import { StoredSubmissions } from '../submission/stored-submissions.js';
import { jsonBodyBytesMax } from '../submission/submission.js';

/** Requests that help to write a script: its functions, and the code and input of earlier jobs. */
@Controller('v1')
export class ScriptsController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly scripts: Scripts,
    private readonly stored: StoredSubmissions,
    private readonly store: JobStoreClient,
  ) {}

  /** Parses a script without running it. A syntax error is part of the response. */
  @Post('scripts/inspect')
  @HttpCode(200)
  async inspect(@Req() request: Request): Promise<ScriptInspection> {
    const body = await readJson(request, this.clock, jsonBodyBytesMax);
    const { language, filename, text } = parseValid(inspectionRequestSchema, body, 'the body');
    const { functions, params, notes, fault } = await this.scripts.parse({ language, filename, codeText: text });
    if (params === undefined)
      return { ...(functions && { functions }), ...(notes && { notes }), ...(fault && { fault }) };
    try {
      return { functions, params: { ...toParamsSchema(filename, params) } };
    } catch (thrown) {
      const message = getErrorMessage(thrown);
      return { fault: { line: params.line, column: 1, text: '', message } };
    }
  }

  /** The page builds its form from this list, because it contains no schemas. */
  @Get('job-options')
  listOptions(@Query() query: unknown): { options: readonly OptionField[] } {
    parseQuery(noQuery, query);
    return { options: optionFields };
  }

  @Get('jobs/:id/submission')
  async getSubmission(@Param('id') id: string, @Query() query: unknown, @Res() response: Response): Promise<void> {
    parseQuery(noQuery, query);
    response.type('json').send(formatExactJson(await this.stored.find(id)));
  }

  /** Returns items as NDJSON. */
  @Get('jobs/:id/items')
  async getItems(@Param('id') id: string, @Query() query: unknown, @Res() response: Response): Promise<void> {
    const { from, limit } = parseQuery(itemsQuery, query);
    const { record } = await this.store.readJob(id);
    const count = Math.max(0, Math.min(limit, record.items - from));
    const wanted = Array.from({ length: count }, (_, i) => from + i);
    const texts = await readItemTexts(this.store, record, wanted);
    response.type('application/x-ndjson').send([...texts.values()].map((text) => `${text}\n`).join(''));
  }
}
