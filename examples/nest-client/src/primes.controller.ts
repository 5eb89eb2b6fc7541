import { Das, type JobView } from '@das-node/client';
import {
  BadRequestException,
  Controller,
  Get,
  Inject,
  type MessageEvent,
  Param,
  ParseIntPipe,
  Post,
  Query,
  Sse,
} from '@nestjs/common';
import type { ClientProxy } from '@nestjs/microservices';
import { Observable, firstValueFrom, timeout } from 'rxjs';
import { countPrimes } from './count-primes.js';
import { sender } from './nats-access.js';

/** The injection token of the `ClientProxy`. */
export const NATS = Symbol('NATS');

const params = { blockSize: 100_000 };
const blocksMax = 10_000;

/** Counts the primes below `blocks` × 100,000, with one item for each block. */
@Controller('primes')
export class PrimesController {
  constructor(
    private readonly das: Das,
    @Inject(NATS) private readonly nats: ClientProxy,
  ) {}

  /** Submits the job over REST. The compiler checks the items and `params` against the function. */
  @Post('rest')
  async submitOverRest(@Query('blocks', ParseIntPipe) blocks: number): Promise<{ id: string }> {
    const { id } = await this.das.submit(countPrimes, listBlocks(blocks), { name: 'primes', params });
    return { id };
  }

  /** Submits the same job over NATS. This needs no code of DAS Node. The subject ends in the name of the sender. */
  @Post('nats')
  async submitOverNats(@Query('blocks', ParseIntPipe) blocks: number): Promise<{ id: string }> {
    const code = { filename: 'primes.js', text: `export const map = ${countPrimes.toString()}` };
    const submission = { name: 'primes', code, input: { items: listBlocks(blocks) }, params };
    const { id } = await firstValueFrom(
      this.nats.send<JobView>(`das.v1.jobs.submit.${sender}`, submission).pipe(timeout(30_000)),
    );
    return { id };
  }

  /** Streams the progress as server-sent events. If the caller leaves, the job continues. */
  @Sse(':id/progress')
  followProgress(@Param('id') id: string): Observable<MessageEvent> {
    return new Observable((subscriber) => {
      const left = new AbortController();
      this.das
        .job(id)
        .wait({ signal: left.signal, onProgress: (data) => subscriber.next({ data }) })
        .then(
          () => subscriber.complete(),
          (error: unknown) => subscriber.error(error),
        );
      return () => left.abort();
    });
  }

  /** Waits for the job, and adds up its results. */
  @Get(':id')
  async getCount(@Param('id') id: string): Promise<{ primes: number }> {
    let primes = 0;
    for await (const count of this.das.job<number>(id).results()) primes += count;
    return { primes };
  }
}

function listBlocks(length: number): number[] {
  if (length < 1 || length > blocksMax) throw new BadRequestException(`blocks must be between 1 and ${blocksMax}`);
  return Array.from({ length }, (_, block) => block);
}
