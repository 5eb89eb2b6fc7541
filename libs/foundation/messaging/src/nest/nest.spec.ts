import { Fault, defineAnnouncement, defineOperation } from '@das/contracts';
import { parseNodeId } from '@das/kernel';
import { FakeClock, flushPromises } from '@das/testing';
import {
  type CallHandler,
  type CanActivate,
  Controller,
  type ExecutionContext,
  Inject,
  type NestInterceptor,
  UseGuards,
  UseInterceptors,
} from '@nestjs/common';
import { MessagePattern } from '@nestjs/microservices';
import { Test } from '@nestjs/testing';
import { map } from 'rxjs';
import { z } from 'zod';
import { MemoryHub } from '../testing/memory/hub.js';
import type { TypedReply, CallContext } from '../ports/service-bus.js';
import { TypedServiceBus } from '../typed/typed-service-bus.js';
import { BusStrategy } from './bus-strategy.js';
import { HandlesRequest, HandlesAnnouncement } from './decorators.js';

const number = z.object({ n: z.number() });
const add = defineOperation('jobs.add', number, number);
const block = defineOperation('jobs.block', number, number);
const guarded = defineOperation('jobs.guarded', number, number);
const mapped = defineOperation('jobs.mapped', number, number);
const failing = defineOperation('jobs.failing', number, number);
const heartbeat = defineAnnouncement('telemetry.heartbeat', number);
type Num = z.infer<typeof number>;

class RejectLarge implements CanActivate {
  canActivate(context: ExecutionContext): boolean {
    if (context.switchToRpc().getData<Num>().n > 1) throw new Fault('UNAUTHORIZED', 'too much');
    return true;
  }
}
class AddHundred implements NestInterceptor {
  intercept(_context: ExecutionContext, next: CallHandler<Num>) {
    return next.handle().pipe(map(({ n }) => ({ n: n + 100 })));
  }
}

@Controller()
class Numbers {
  readonly calls: unknown[] = [];
  constructor(@Inject('base') private readonly base: number) {}

  @HandlesRequest(add)
  async add({ n }: Num, context: CallContext): Promise<Num> {
    this.calls.push(context.from);
    return { n: n + this.base };
  }
  @HandlesRequest(block)
  block({ n }: Num, { raw }: CallContext): TypedReply<Num> {
    return { body: { n }, raw: Buffer.concat([raw, raw]) };
  }
  @UseGuards(RejectLarge)
  @HandlesRequest(guarded)
  guarded(body: Num): Num {
    return body;
  }
  @HandlesRequest(mapped)
  @UseInterceptors(AddHundred)
  mapped(body: Num): Num {
    return body;
  }
  @HandlesRequest(failing)
  failing({ n }: Num): Num {
    if (n === 0) throw new Fault('JOB_ENDED', 'ended', { hint: 'h' });
    throw new TypeError('oops');
  }
  @HandlesAnnouncement(heartbeat)
  heartbeat({ n }: Num, { gap }: CallContext): void {
    if (n < 0) throw new TypeError('bad heartbeat');
    this.calls.push(gap === true ? `after a gap: ${n}` : n);
  }
}

async function application(controller: new (...args: never[]) => object = Numbers) {
  const clock = new FakeClock();
  const hub = new MemoryHub(clock);
  let ids = 0;
  const bus = (service: string) =>
    new TypedServiceBus(hub.connect(), { node: parseNodeId('n1'), service }, clock, () => `id-${++ids}`);
  const module = await Test.createTestingModule({
    controllers: [controller],
    providers: [{ provide: 'base', useValue: 10 }],
  }).compile();
  const errors: unknown[] = [];
  const log = { warn: () => undefined, error: (_fields: object, text: string) => void errors.push(text) };
  const served = bus('numbers');
  const app = module.createNestMicroservice({ strategy: new BusStrategy(served, log), logger: false });
  return { app, module, errors, caller: bus('cli'), served };
}

describe('BusStrategy', () => {
  it('handles requests with controllers that have injected providers, and passes the call context to the controllers', async () => {
    const { app, module, caller } = await application();
    await app.listen();
    expect((await caller.request(add, { n: 1 })).body).toEqual({ n: 11 });
    expect(module.get(Numbers).calls).toEqual(['n1']);
    await app.close();
  });

  it('transfers raw blocks', async () => {
    const { app, caller } = await application();
    await app.listen();
    const reply = await caller.request(block, { n: 1 }, { raw: Buffer.from('ab') });
    expect(Buffer.from(reply.raw).toString()).toBe('abab');
    await app.close();
  });

  it('runs guards and interceptors', async () => {
    const { app, caller } = await application();
    await app.listen();
    expect((await caller.request(guarded, { n: 1 })).body).toEqual({ n: 1 });
    await expect(caller.request(guarded, { n: 2 })).rejects.toMatchObject({
      code: 'UNAUTHORIZED',
      message: 'too much',
    });
    expect((await caller.request(mapped, { n: 1 })).body).toEqual({ n: 101 });
    await app.close();
  });

  it('sends faults to the caller unchanged, and other errors as INTERNAL', async () => {
    const { app, caller } = await application();
    await app.listen();
    await expect(caller.request(failing, { n: 0 })).rejects.toMatchObject({
      code: 'JOB_ENDED',
      message: 'ended',
      hint: 'h',
    });
    await expect(caller.request(failing, { n: 1 })).rejects.toMatchObject({ code: 'INTERNAL' });
    await app.close();
  });

  it('handles announcements, and logs the error of a failed handler', async () => {
    const { app, module, caller, errors } = await application();
    await app.listen();
    caller.publish(heartbeat, { n: 1 });
    caller.publish(heartbeat, { n: -1 });
    await flushPromises();
    await app.close();
    await flushPromises();
    expect(module.get(Numbers).calls).toEqual([1]);
    expect(errors).toEqual(['telemetry.heartbeat: handler failed: bad heartbeat']);
  });

  it('reports that earlier announcements were lost', async () => {
    const { app, module, served, caller } = await application();
    caller.publish(heartbeat, { n: 1 });
    await app.listen();
    caller.publish(heartbeat, { n: 2 });
    await flushPromises();
    expect(module.get(Numbers).calls).toEqual(['after a gap: 2']);
    await app.close();
    await served.close();
  });

  it('handles no requests after the application is closed', async () => {
    const { app, caller } = await application();
    await app.listen();
    await app.close();
    await flushPromises();
    await expect(caller.request(add, { n: 1 }, { timeoutMs: 0 })).rejects.toMatchObject({
      code: 'SERVICE_UNAVAILABLE',
    });
  });

  it('rejects a handler without a contract at the start', async () => {
    @Controller()
    class Foreign {
      @MessagePattern('foreign')
      foreign(): void {}
    }
    const { app } = await application(Foreign);
    await expect(app.listen()).rejects.toThrow(/foreign lacks its contract/);
  });
});
