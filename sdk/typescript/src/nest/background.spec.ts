import { Inject, Injectable, Module, type ModuleMetadata } from '@nestjs/common';
import { EventEmitter2, EventEmitterModule, OnEvent } from '@nestjs/event-emitter';
import { Cron, Interval, ScheduleModule, SchedulerRegistry, Timeout } from '@nestjs/schedule';
import { Test } from '@nestjs/testing';
import { DasModule, type Remote, getRemoteToken } from '../nest.js';

const fired: string[] = [];

@Injectable()
class Reports {
  @Cron('* * * * * *')
  send(): void {
    fired.push('cron');
  }

  @Interval(1_000)
  poll(): void {
    fired.push('interval');
  }

  @Timeout(1_000)
  warm(): void {
    fired.push('timeout');
  }
}

@Injectable()
class Mailer {
  @OnEvent('order.*')
  confirm(): void {
    fired.push('mail');
  }
}

@Injectable()
class Ledger {
  @OnEvent('order.paid')
  book(): void {
    fired.push('ledger');
  }
}

@Injectable()
class Orders {
  constructor(
    @Inject(EventEmitter2) private readonly events: EventEmitter2,
    @Inject(SchedulerRegistry) private readonly registry: SchedulerRegistry,
  ) {}

  onApplicationBootstrap = () => this.events.emit('started');
  onModuleDestroy = () => this.events.emit('stopped');
  emit = (event: string) => this.events.emit(event);
  schedule = () => this.registry.addInterval('refresh', 1);
}

const closers: Array<() => Promise<void>> = [];
afterEach(async () => {
  await Promise.all(closers.splice(0).map((close) => close()));
  jest.useRealTimers();
  fired.length = 0;
});

const withPackages = (...providers: NonNullable<ModuleMetadata['providers']>): Required<ModuleMetadata> => ({
  ...{ imports: [ScheduleModule.forRoot(), EventEmitterModule.forRoot({ wildcard: true })], providers },
  ...{ controllers: [], exports: [] },
});

async function start(ofApplication: ModuleMetadata, ofWorker: ModuleMetadata): Promise<Remote<Orders>> {
  @Module(ofWorker)
  class Worker {}
  const pool = DasModule.registerPool({ file: __filename, module: Worker, providers: [Orders] });
  const imports = [DasModule.forRoot({ local: true }), pool, ...(ofApplication.imports ?? [])];
  const app = await Test.createTestingModule({ ...ofApplication, imports }).compile();
  closers.push(() => app.close());
  return (await app.init()).get(getRemoteToken(Orders));
}

describe('the timers in the module of a pool', () => {
  it('run as often as in an application without a pool', async () => {
    jest.useFakeTimers({ now: 0, doNotFake: ['nextTick', 'setImmediate'] });
    await start(withPackages(Reports), withPackages(Reports, Orders));
    await jest.advanceTimersByTimeAsync(1_500);
    expect(fired.sort()).toEqual(['cron', 'interval', 'timeout']);
  });

  it('fail the start if the application would not run them', async () => {
    const refusal = 'the timer Reports.send would never run';
    await expect(start(withPackages(), { providers: [Reports] })).rejects.toThrow(refusal);
    await expect(start({ providers: [Reports] }, withPackages(Reports, Orders))).rejects.toThrow(refusal);
  });

  it('cannot be added later', async () => {
    const orders = await start({}, withPackages(Orders));
    await expect(orders.schedule()).rejects.toThrow('the timer refresh to the SchedulerRegistry');
  });
});

describe('an event in a worker', () => {
  it('reaches the same listeners as in the application, if the module of the pool has them', async () => {
    const orders = await start(withPackages(Mailer, Ledger), withPackages(Mailer, Ledger, Orders));
    await orders.emit('order.paid');
    expect(fired.sort()).toEqual(['ledger', 'mail']);
  });

  it('fails its call if a listener of the application may miss it', async () => {
    const orders = await start(withPackages(Mailer), withPackages(Ledger, Orders));
    await expect(orders.emit('order.paid')).rejects.toThrow('lacks its listener Mailer.confirm');
    await expect(orders.emit('progress')).rejects.toThrow('the event progress, but the worker has no listener');
  });

  it('needs no listener if the application has no events', async () => {
    expect(await (await start({}, withPackages(Orders))).emit('progress')).toBe(false);
  });

  it('fails the start if a listener waits there for the events of the application', async () => {
    await expect(start(withPackages(), { providers: [Mailer] })).rejects.toThrow('Mailer.confirm would never run');
  });
});
