import type { IncomingMessage, ServerResponse } from 'node:http';
import { InjectRemote, type Remote } from '@das-node/client/nest';
import { Controller, PayloadTooLargeException, Post, Req, Res, StreamableFile } from '@nestjs/common';
import { Thumbnails } from './thumbnails.service.js';

const imageBytesMax = 50 * 2 ** 20;

@Controller('thumbnails')
export class ThumbnailsController {
  constructor(@InjectRemote(Thumbnails) private readonly thumbnails: Remote<Thumbnails>) {}

  /** The body of the request is an image. The header `made-on` of the response names the machine that has made the thumbnail. */
  @Post()
  async make(
    @Req() request: IncomingMessage,
    @Res({ passthrough: true }) response: ServerResponse,
  ): Promise<StreamableFile> {
    const { png, host } = await this.thumbnails.make(await readImage(request));
    response.setHeader('made-on', host);
    return new StreamableFile(png, { type: 'image/png' });
  }
}

async function readImage(request: IncomingMessage): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes > imageBytesMax) throw new PayloadTooLargeException('an image can have at most 50 MiB');
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}
