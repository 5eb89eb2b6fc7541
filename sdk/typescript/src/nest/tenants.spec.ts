import { Injectable, Module } from '@nestjs/common';
import { Test, type TestingModule } from '@nestjs/testing';
import { type PoolOptions, type PoolSubmitOptions, Retry } from '../index.js';
import { DasModule, type Jobs, type Remote, getJobsToken, getRemoteToken, withSignal, withTenant } from '../nest.js';

/** Each start, with the seconds of the fake clock since the test has begun. */
let starts: string[] = [];
const beginning = Date.parse('2030-01-01T00:00:00Z');

@Injectable()
class Mail {
  /** Takes one second. */
  async send(to: string): Promise<string> {
    const isFirst = !starts.some((start) => start.startsWith(to));
    starts.push(`${to} ${Math.floor((Date.now() - beginning) / 1_000)}`);
    if (to === 'blocked' || (to === 'busy' && isFirst)) throw new Retry('429', { after: 30, pause: true });
    await new Promise((resolve) => setTimeout(resolve, 1_000));
    return to;
  }
}

@Module({ providers: [Mail] })
class MailModule {}

let app: TestingModule;

async function start(options: PoolOptions = {}): Promise<{ jobs: Jobs<Mail>; mail: Remote<Mail> }> {
  const pool = DasModule.registerPool({ file: __filename, module: MailModule, providers: [Mail], ...options });
  app = await Test.createTestingModule({ imports: [DasModule.forRoot({ local: true }), pool] }).compile();
  await app.init();
  return { jobs: app.get(getJobsToken(Mail)), mail: app.get(getRemoteToken(Mail)) };
}

const pass = (seconds: number): Promise<void> => jest.advanceTimersByTimeAsync(seconds * 1_000);

beforeEach(() => {
  starts = [];
  jest.useFakeTimers({ now: beginning });
});

afterEach(async () => {
  jest.useRealTimers();
  await app.close();
});

describe('a delayed job without a cluster', () => {
  it('shows its start time, and starts then', async () => {
    const { jobs } = await start();
    const startAt = new Date('2030-01-01T01:00:00Z');
    const job = await jobs.submit('send', ['ada'], { startAt, tenant: 'acme' });
    await pass(3_599);
    const shown = { startAt: startAt.toISOString(), tenant: 'acme', waiting: { code: 'delay' } };
    expect(await job.status()).toMatchObject(shown);
    await pass(3);
    expect(await job.wait()).not.toHaveProperty('waiting');
    expect(starts).toEqual(['ada 3600']);
  });

  it('can be moved until it starts, and cancelled without leaving a timer, and keeps its start in a retry', async () => {
    const { jobs } = await start();
    const moved = await jobs.submit('send', ['ada'], { delayMs: 60_000 });
    const cancelled = await jobs.submit('send', ['bob'], { delayMs: 60_000 });
    await expect(moved.reschedule({ delayMs: NaN })).rejects.toThrow('delayMs is NaN');
    await moved.reschedule({ delayMs: 5_000 });
    await cancelled.cancel();
    await pass(5.5);
    await expect(moved.reschedule({ delayMs: 1 })).rejects.toThrow('cannot be moved');
    await pass(1);
    expect(jest.getTimerCount()).toBe(0);
    await cancelled.retry();
    await pass(60);
    expect(starts).toEqual(['ada 5', 'bob 60']);
  });

  it.each<[PoolSubmitOptions, string]>([
    [{ startAt: new Date('soon') }, 'startAt is an invalid Date'],
    [{ delayMs: NaN }, 'delayMs is NaN'],
    [{ delayMs: 1e18 }, '<=315619200000'],
    [{ quotas: [{ key: 'smtp', rate: 0 as never }] }, 'rate: expected a whole number from 1'],
    [{ startAt: '2030-01-02' }, 'startAt: expected an existing date and a time with seconds and an offset'],
    [{ startAt: new Date(beginning), delayMs: 1 }, 'the job also has a delay'],
    [{ perTenant: { concurrency: 1 } }, 'but no tenant'],
    [{ quotas: [{ key: 'smtp', rate: 'fast' }] }, 'rate: expected a whole number'],
  ])('refuses %j', async (options, message) => {
    const { jobs } = await start();
    await expect(jobs.submit('send', ['ada'], options as object)).rejects.toThrow(message);
  });
});

describe('the quotas without a cluster', () => {
  it('space the calls and jobs of a pool together', async () => {
    const { jobs, mail } = await start({ rate: '6/m' });
    const calls = [mail.send('ada'), mail.send('bob')];
    const job = await jobs.submit('send', ['cy']);
    await pass(1);
    expect(await job.status()).toMatchObject({ waiting: { code: 'quota', text: expect.stringContaining('pool:') } });
    await pass(30);
    await Promise.all(calls);
    expect(starts).toEqual(['ada 0', 'bob 10', 'cy 20']);
  });

  it('run the jobs of a tenant in order, next to those of other tenants', async () => {
    const { jobs } = await start({ perTenant: { concurrency: 1 } });
    await jobs.submit('send', ['late'], { tenant: 'acme', delayMs: 9_000 });
    await jobs.submit('send', ['a1', 'a2'], { tenant: 'acme' });
    await jobs.submit('send', ['a3'], { tenant: 'acme' });
    await jobs.submit('send', ['b1'], { tenant: 'bolt' });
    await pass(11);
    expect(starts).toEqual(['a1 0', 'b1 0', 'a2 1', 'a3 2', 'late 9']);
  });

  it('keep the tenant and the signal of a call, in either order', async () => {
    const { mail } = await start({ perTenant: { concurrency: 1 } });
    const stop = new AbortController();
    const calls = Promise.allSettled([
      withTenant(mail, 'acme').send('ada'),
      withSignal(withTenant(mail, 'acme'), stop.signal).send('bob'),
      withTenant(withSignal(mail, stop.signal), 'acme').send('cy'),
    ]);
    stop.abort();
    await pass(5);
    expect((await calls).map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'rejected']);
    expect(starts).toEqual(['ada 0']);
    await expect(withTenant(mail, '').send('ada')).rejects.toThrow('tenant: expected a text');
  });

  it('pause only the tenant of an item, which uses no retry', async () => {
    const { jobs, mail } = await start();
    const job = await jobs.submit('send', ['busy'], { tenant: 'acme', retries: 0 });
    await pass(1);
    const calls = [withTenant(mail, 'acme').send('ada'), withTenant(mail, 'bolt').send('bob')];
    await pass(40);
    await Promise.all([job.wait(), ...calls]);
    expect(starts).toEqual(['busy 0', 'bob 1', 'busy 30', 'ada 30']);
  });

  it('fail a call and an item after 100 pauses', async () => {
    const { jobs, mail } = await start();
    const call = mail.send('blocked').catch((thrown: unknown) => thrown);
    const job = await jobs.submit('send', ['blocked']);
    await pass(4_000);
    expect(await call).toMatchObject({ name: 'CallError', message: expect.stringContaining('100 pauses') });
    await expect(job.wait()).rejects.toThrow('429');
    expect(starts).toHaveLength(202);
  });
});
