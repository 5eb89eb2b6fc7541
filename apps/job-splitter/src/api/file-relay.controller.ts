import { Serves, createHttpCall, readBytes } from '@das/api';
import { Fault, type RequestOf, api, filePollSchema, fileRelayLimits, parseValid } from '@das/contracts';
import { type Clock, parseJobId, tryOr } from '@das/kernel';
import { CLOCK } from '@das/platform';
import { Controller, Inject, Req, Res } from '@nestjs/common';
import type { Request, Response } from 'express';
import { FileRelay } from '../relay/file-relay.js';
import { readWorkspaceId } from './workspace-header.js';

/** The route of the file service. */
@Controller()
export class FileRelayController {
  constructor(
    @Inject(CLOCK) private readonly clock: Clock,
    private readonly relay: FileRelay,
  ) {}

  /** Writes the response itself, because Express would hash each body for an ETag. */
  @Serves(api.pollFileRequests)
  async poll({ job }: RequestOf<typeof api.pollFileRequests>, @Req() request: Request, @Res() response: Response) {
    const read = async () => parsePoll(await readBytes(request, this.clock, fileRelayLimits.pollBytesMax));
    const { signal } = createHttpCall(response);
    const requests = await this.relay.poll(parseJobId(job), readWorkspaceId(request), read, signal);
    response.type('application/json').end(JSON.stringify({ requests }));
  }
}

/** The parser for submissions keeps long numbers, which costs time. The message of a syntax error would quote a file. */
function parsePoll(body: Buffer) {
  const value = tryOr((): unknown => JSON.parse(body.toString()), undefined);
  if (value === undefined) throw new Fault('REQUEST_INVALID', 'the body is not JSON', { field: 'the body' });
  return parseValid(filePollSchema, value, 'the body');
}
