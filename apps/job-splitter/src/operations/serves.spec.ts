import { api } from '@das/contracts';
import { getTraceparent } from '@das/messaging';
import { CLOCK } from '@das/platform';
import { FakeClock } from '@das/testing';
import { Controller, type INestApplication, Module } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { ExecutionContextHost } from '@nestjs/core/helpers/execution-context-host.js';
import { context } from '@opentelemetry/api';
import { NodeSDK } from '@opentelemetry/sdk-node';
import { NoopSpanProcessor } from '@opentelemetry/sdk-trace';
import { firstValueFrom, of } from 'rxjs';
import request from 'supertest';
import { type Caller, setCaller } from '../shared/caller.js';
import { Serves, TraceInterceptor } from './serves.js';

const seen = new Map<string, string | undefined>();

@Controller()
class TracedController {
  @Serves(api.deleteJob)
  async delete({ job }: { job: string }) {
    // Handlers send their messages after they have waited for something.
    await new Promise(setImmediate);
    seen.set(job, getTraceparent());
    return { deleted: job as never };
  }
}

@Module({ controllers: [TracedController], providers: [{ provide: CLOCK, useValue: new FakeClock() }] })
class TracedModule {}

describe('TraceInterceptor', () => {
  let app: INestApplication;
  beforeAll(async () => {
    new NodeSDK({ spanProcessors: [new NoopSpanProcessor()], logRecordProcessors: [], metricReaders: [] }).start();
    app = await NestFactory.create(TracedModule, { logger: false, abortOnError: false, bodyParser: false });
    app.use((request: object, _: unknown, next: () => void) => (setCaller(request, {} as Caller), next()));
    await app.listen(0, '127.0.0.1');
  });
  afterAll(async () => {
    await app.close();
    context.disable();
  });

  /** Sends a request, and returns the trace in which its handler ran. */
  async function send(job: string, headers: Record<string, string>): Promise<string | undefined> {
    await request(app.getHttpServer()).delete(`/v1/jobs/${job}`).set(headers).expect(200);
    return seen.get(job);
  }

  it('runs the handler of each REST request in the trace of this request', async () => {
    const sent = ['a', 'b'].map((digit) => `00-${digit.repeat(32)}-${digit.repeat(16)}-01`);
    expect(await Promise.all(sent.map((traceparent, i) => send(`j-${i}`, { traceparent })))).toEqual(sent);
  });

  it('runs the handler without a trace if the header is missing or malformed', async () => {
    expect(await send('j-missing', {})).toBeUndefined();
    expect(await send('j-malformed', { traceparent: 'x' })).toBeUndefined();
  });

  it('passes a NATS message on, although it has no HTTP headers', async () => {
    const message = new ExecutionContextHost([{ job: 'j-1' }]);
    message.setType('rpc');
    const reply = new TraceInterceptor().intercept(message, { handle: () => of('reply') });
    expect(await firstValueFrom(reply)).toBe('reply');
  });
});
