import { Controller, Res } from '@nestjs/common';
import { type OutputFrame, type RequestOf, api, formatFrameHeader, hasOutput, outputFramesType } from '@das/contracts';
import type { Response } from 'express';
import { ItemOutputsService } from '../results/item-outputs.service.js';
import { CommandOutputService } from './command-output.service.js';
import { sendPages, startStream } from '../../shared/streaming.js';
import { Serves } from '../../operations/serves.js';

/** The output of commands. NATS has only that of a command that runs once. */
@Controller()
export class OutputController {
  constructor(
    private readonly output: CommandOutputService,
    private readonly items: ItemOutputsService,
  ) {}

  /**
   * Sends the output of a command. By default, sends only its bytes. If the client accepts frames, each frame names its stream (`stdout` or
   * `stderr`).
   */
  @Serves(api.getOutput)
  async get({ job, follow, ...wanted }: RequestOf<typeof api.getOutput>, @Res() response: Response): Promise<void> {
    const record = await this.output.readJob(job, true);
    const isFramed = (response.req.get('accept') ?? '').includes(outputFramesType);
    response.set('Cache-Control', 'no-store');
    response.type(isFramed ? outputFramesType : 'application/octet-stream');
    if (!startStream(response)) return;
    const gone = (): boolean => response.destroyed;
    const pages = hasOutput(record.spec)
      ? this.items.readFrames(record, wanted, follow ? gone : undefined)
      : this.output.read(record, wanted, follow, gone);
    await sendPages(response, toBytes(pages, isFramed));
  }

  /** Returns a page with bytes of one stream. The message headers contain the name of the stream and the position of the next byte. */
  @Serves(api.getOutputOverNats)
  async getPage({ job, waitMs, ...wanted }: RequestOf<typeof api.getOutputOverNats>) {
    const record = await this.output.readJob(job);
    const page = await this.output.readPage(record, wanted, waitMs);
    const [first] = page.frames;
    const run = page.frames.slice(0, countSameStream(page.frames));
    const raw = Buffer.concat(run.map(({ data }) => data));
    const isLast = run.length === page.frames.length;
    const next = isLast ? page.next : wanted.from + raw.length;
    const end = isLast && page.end ? { end: 'true' } : {};
    return { body: { next: String(next), ...(first && { stream: first.stream }), ...end }, raw };
  }
}

/** Returns how many frames at the beginning of the list belong to the same stream. */
function countSameStream(frames: readonly OutputFrame[]): number {
  const other = frames.findIndex(({ stream }) => stream !== frames[0]?.stream);
  return other < 0 ? frames.length : other;
}

async function* toBytes(
  pages: AsyncIterable<readonly OutputFrame[]>,
  isFramed: boolean,
): AsyncGenerator<Uint8Array, void> {
  for await (const frames of pages)
    yield Buffer.concat(
      frames.flatMap(({ stream, data }) => (isFramed ? [formatFrameHeader(stream, data.length), data] : [data])),
    );
}
