import { randomUUID } from 'node:crypto';
import { Das, type Job, type JobView, ProblemError } from '@das-node/client';
import { InjectJobs, type Jobs } from '@das-node/client/nest';
import {
  BadRequestException,
  Controller,
  Get,
  Headers,
  Inject,
  type MessageEvent,
  NotFoundException,
  Param,
  ParseIntPipe,
  Post,
  Query,
  Sse,
} from '@nestjs/common';
import type { ClientProxy } from '@nestjs/microservices';
import { type Observable, firstValueFrom, from, map, retry, timeout } from 'rxjs';
import { countPrimes } from './count-primes.js';
import { Primes, blockSize } from './primes-worker.module.js';

/** The injection token of the `ClientProxy`. */
export const NATS = Symbol('NATS');

const blocksMax = 10_000;

/** Counts the primes below `blocks` × 100,000, with one item for each block. */
@Controller('primes')
export class PrimesController {
  constructor(
    private readonly das: Das,
    @InjectJobs(Primes) private readonly jobs: Jobs<Primes>,
    @Inject(NATS) private readonly nats: ClientProxy,
  ) {}

  /** Runs the provider as a job, which the client submits over REST. A request that repeats its key gets the same job. */
  @Post('rest')
  async submitOverRest(
    @Query('blocks', ParseIntPipe) blocks: number,
    @Headers('idempotency-key') idempotencyKey?: string,
  ): Promise<{ id: string }> {
    const { id } = await this.jobs.submit('count', listBlocks(blocks), { name: 'primes', idempotencyKey });
    return { id };
  }

  /** Submits the same work over NATS. A node can fail before it replies, so the request has a timeout, and is repeated with its key. */
  @Post('nats')
  async submitOverNats(
    @Query('blocks', ParseIntPipe) blocks: number,
    @Headers('idempotency-key') idempotencyKey: string = randomUUID(),
  ): Promise<{ id: string }> {
    const code = { filename: 'primes.js', text: `export const map = ${countPrimes.toString()}` };
    const submission = {
      name: 'primes',
      code,
      input: { items: listBlocks(blocks) },
      params: { blockSize },
      idempotencyKey,
    };
    const { id } = await firstValueFrom(
      this.nats.send<JobView>('jobs.submit', submission).pipe(timeout(10_000), retry({ count: 3, delay: 500 })),
    );
    return { id };
  }

  /** Streams the progress as server-sent events. If the caller leaves, the job continues. */
  @Sse(':id/progress')
  async followProgress(@Param('id') id: string): Promise<Observable<MessageEvent>> {
    const job = await this.findJob(id);
    return from(job.progress()).pipe(map((data) => ({ data })));
  }

  /** Waits for the job, and adds up its results. */
  @Get(':id')
  async getCount(@Param('id') id: string): Promise<{ primes: number }> {
    const job = await this.findJob(id);
    let primes = 0;
    for await (const count of job.results()) primes += count;
    return { primes };
  }

  /** The ID comes from the caller, so it can be unknown, or belong to a job with other results. `jobs.get` would not find the jobs of NATS. */
  private async findJob(id: string): Promise<Job<number>> {
    const job = this.das.job<number>(id);
    const view = await job.status().catch((error: unknown) => {
      if (!(error instanceof ProblemError) || error.status >= 500) throw error;
    });
    if (view?.id !== id || view.name !== 'primes')
      throw new NotFoundException(`no job with the ID ${id} counts primes`);
    return job;
  }
}

function listBlocks(length: number): number[] {
  if (length < 1 || length > blocksMax) throw new BadRequestException(`blocks must be between 1 and ${blocksMax}`);
  return Array.from({ length }, (_, block) => block);
}
