import type { HttpInit } from '@das/api-client';
import { FakeClock } from '@das/testing';
import { Controller, Injectable, type ModuleMetadata, Scope } from '@nestjs/common';
import { Test } from '@nestjs/testing';
import { Connection } from '../connection.js';
import { Das } from '../das.js';
import type { EndedJob } from '../ended-jobs.js';
import { DasModule, OnJobEnded } from '../nest.js';
import { JobEndedListener } from './job-ended-listener.js';

/** A cluster of two nodes. The cursor behind the job `j-N` is `c-N`. */
class FakeCluster extends Connection {
  count = 0;
  /** Called before a request that waits is handled. */
  onWait: (node: string) => void = () => undefined;

  constructor(override readonly clock = new FakeClock()) {
    super(['http://a', 'http://b'], { discover: false }, clock);
  }

  override async request(url: string, { signal }: HttpInit): Promise<Response> {
    const { host, searchParams: query } = new URL(url);
    const after = query.get('after')!;
    const problem = { type: '', title: '', status: 410, code: 'CURSOR_EXPIRED', detail: 'the cursor has expired' };
    if (after === 'expired') return Response.json(problem, { status: 410 });
    const from = after === 'now' ? this.count : after === 'oldest' ? 0 : Number(after.slice(2));
    if (query.get('limit') === '0') return Response.json({ jobs: [], cursor: `c-${from}` });
    this.onWait(host);
    await until(() => this.count > from || signal?.aborted === true);
    signal?.throwIfAborted();
    const numbers = Array.from({ length: this.count - from }, (_, n) => from + n + 1);
    return Response.json({ jobs: numbers.map((n) => ({ id: `j-${n}`, cursor: `c-${n}` })), cursor: `c-${this.count}` });
  }
}

async function until(isMet: () => boolean): Promise<void> {
  while (!isMet()) await new Promise((resolve) => setImmediate(resolve));
}

let cluster: FakeCluster;
let saved: string | undefined;
let handled: string[];
let onJob: (job: EndedJob) => unknown;
beforeEach(() => {
  cluster = new FakeCluster();
  saved = undefined;
  handled = [];
  onJob = () => undefined;
});

/** The declarations omit the constructor. */
const createClient = (): Das => Reflect.construct<Connection[], Das>(Das, [cluster]);

@Injectable()
class Cursor {
  load = () => saved;
  save = (cursor: string) => (saved = cursor);
}

@Injectable()
class Durable {
  @OnJobEnded({ cursorStore: Cursor })
  async handle(job: EndedJob): Promise<void> {
    handled.push(job.id);
    await onJob(job);
  }
}

async function start(metadata: ModuleMetadata = { providers: [Durable, Cursor] }) {
  const builder = Test.createTestingModule({ imports: [DasModule.forRoot()], ...metadata });
  // The cluster outlives the application.
  const das = Object.assign(createClient(), { close: async () => undefined });
  return (await builder.overrideProvider(Das).useValue(das).compile()).init();
}

describe('das.endedJobs', () => {
  it('keeps the moment `now` if its node fails, and repeats the job that a loop has not finished', async () => {
    cluster.count = 1;
    cluster.onWait = (node) => {
      cluster.count = 3;
      if (node === 'a') throw new TypeError('fetch failed');
    };
    const jobs = createClient().endedJobs({ cursor: 'now' });
    for await (const { id } of jobs) if (handled.push(id) === 2) break;
    for await (const { id } of jobs) if (handled.push(id) === 3) break;
    expect(handled).toEqual(['j-2', 'j-3', 'j-3']);
  });

  it('ends when the client is closed', async () => {
    const das = createClient();
    cluster.onWait = () => void das.close();
    await expect(das.endedJobs()[Symbol.asyncIterator]().next()).rejects.toThrow('the client is closed');
  });
});

describe('@OnJobEnded', () => {
  it('finishes the running handler at the shutdown, and continues behind it after a restart', async () => {
    cluster.count = 2;
    let finish = (): void => undefined;
    onJob = () => new Promise<void>((resolve) => (finish = resolve));
    const first = await start();
    await until(() => handled.length === 1);
    expect(saved).toBeUndefined();
    setImmediate(finish);
    await first.close();
    expect({ saved, handled }).toEqual({ saved: 'c-1', handled: ['j-1'] });
    cluster.count = 3;
    onJob = () => undefined;
    const second = await start();
    await until(() => saved === 'c-3');
    await second.close();
    expect(handled).toEqual(['j-1', 'j-2', 'j-3']);
  });

  it('saves the cursor for `now` at the start, and gives each handler each later job once', async () => {
    @Controller()
    class Live {
      readonly ids: string[] = [];
      @OnJobEnded()
      handle({ id }: EndedJob): void {
        this.ids.push(id);
      }
    }
    cluster.count = 5;
    saved = 'now';
    const alias = { provide: 'alias', useExisting: Durable };
    const app = await start({ controllers: [Live], providers: [Durable, Cursor, alias] });
    expect(saved).toBe('c-5');
    cluster.count = 6;
    await until(() => saved === 'c-6' && app.get(Live).ids.length > 0);
    await app.close();
    expect({ handled, live: app.get(Live).ids }).toEqual({ handled: ['j-6'], live: ['j-6'] });
  });

  it('does not start with an expired cursor', async () => {
    saved = 'expired';
    await expect(start()).rejects.toThrow(/^Durable.handle cannot .* has expired; replace the saved cursor/);
  });

  it('does not start with a handler that would miss jobs', async () => {
    class Twin extends Durable {}
    const perRequest = { provide: Durable, useClass: Durable, scope: Scope.REQUEST };
    await expect(start({ providers: [Durable, Twin, Cursor] })).rejects.toThrow('have the same cursorStore');
    await expect(start({ providers: [perRequest, Cursor] })).rejects.toThrow('has no single instance');
    await expect(start({ providers: [Durable, { provide: Cursor, useValue: {} }] })).rejects.toThrow('load and save');
  });

  it('logs and repeats a failed read, handler or save, and skips no job', async () => {
    const stop = new AbortController();
    const error = jest.fn();
    const steps: string[] = [];
    const failOnce = (step: string): void => {
      if (steps.push(step) === steps.indexOf(step) + 1) throw new Error('broken');
    };
    async function* read(): AsyncGenerator<EndedJob> {
      failOnce('read');
      yield { id: 'j-1', cursor: 'c-1', state: 'failed', finishedAt: '' };
    }
    const handler = {
      name: 'Mails.send',
      handle: () => failOnce('handle'),
      store: { load: () => null, save: failOnce },
    };
    const running = new JobEndedListener(handler, stop.signal, cluster.clock, { error }).run({
      [Symbol.asyncIterator]: read,
    });
    for (const count of [1, 2, 3]) {
      await until(() => error.mock.calls.length === count);
      cluster.clock.advance(1_000);
    }
    await running;
    expect(steps).toEqual(['read', 'read', 'handle', 'handle', 'c-1', 'c-1']);
    expect(error.mock.calls[1]).toContain('Mails.send failed for job j-1: broken; trying again in 1 s');
  });
});
