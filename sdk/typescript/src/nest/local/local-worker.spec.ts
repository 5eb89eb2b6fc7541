// @isolated A local pool replaces `process.env`, and the hook stays registered.
import { AsyncLocalStorage } from 'node:async_hooks';
import { writeFile } from 'node:fs/promises';
import { Inject, Injectable, Module } from '@nestjs/common';
import { Test, type TestingModuleBuilder } from '@nestjs/testing';
import { z } from 'zod';
import { registerContext } from '../../common.js';
import { DasModule, type ProviderPoolOptions, type Remote, getRemoteToken } from '../../nest.js';

const tenants = new AsyncLocalStorage<unknown>();
const users = new AsyncLocalStorage<string>();
registerContext('tenant', { capture: () => tenants.getStore(), restore: (value, run) => void tenants.run(value, run) });

@Injectable()
class Mailer {
  send = (): string => 'real';
}

@Module({ providers: [Mailer], exports: [Mailer] })
class MailModule {}

@Module({ providers: [{ provide: Mailer, useValue: { send: () => 'other module' } }], exports: [Mailer] })
class OtherMailModule {}

@Injectable()
class Orders {
  constructor(@Inject(Mailer) private readonly mailer: Mailer) {}

  confirm = () => this.mailer.send();
  readContext = () => [tenants.getStore(), users.getStore()];
  enter = () => users.enterWith('left behind');
  read = (name: string) => process.env[name];
  parse = (name: string) => z.object({ [name]: z.string().default('default') }).parse(process.env)[name];
  copy = (name: string) => ({ ...process.env })[name];
  save = (path: string) => writeFile(path, '');

  readOrGuess(name: string): string | undefined {
    try {
      return process.env[name];
    } catch {
      return 'default';
    }
  }
}

@Module({ imports: [MailModule], providers: [Orders] })
class OrdersModule {}

const closers: Array<() => Promise<void>> = [];
beforeAll(() => void Object.assign(process.env, { SENDER: 'shop', REGION: 'north', PM2_HOME: '/pm2' }));
afterEach(() => Promise.all(closers.splice(0).map((close) => close())));

async function start(options: ProviderPoolOptions = {}, override = (builder: TestingModuleBuilder) => builder) {
  const pool = DasModule.registerPool({ file: __filename, module: OrdersModule, providers: [Orders], ...options });
  const app = await override(
    Test.createTestingModule({ imports: [DasModule.forRoot({ local: true }), pool] }),
  ).compile();
  closers.push(() => app.close());
  return app.get<Remote<Orders>>(getRemoteToken(Orders));
}

describe('a pool with local: true', () => {
  it('gets the overrides of its own test, also for what only its module has', async () => {
    const mocked = await start({}, (builder) => builder.overrideProvider(Mailer).useValue({ send: () => 'mock' }));
    const replaced = await start({}, (builder) => builder.overrideModule(MailModule).useModule(OtherMailModule));
    const plain = await start();
    expect(await Promise.all([mocked, replaced, plain].map((one) => one.confirm()))).toEqual([
      'mock',
      'other module',
      'real',
    ]);
  });

  it('gets only the registered context of its caller, and none of an earlier call', async () => {
    const orders = await users.run('starter', start);
    await orders.enter();
    expect(await tenants.run({ id: 7 }, () => users.run('ann', orders.readContext))).toEqual([{ id: 7 }, undefined]);
    await expect(tenants.run(new Map(), orders.readContext)).rejects.toThrow('the context tenant cannot be sent');
  });

  it('has the variables of its option env, and fails for an omitted one', async () => {
    const orders = await start({ env: { MODE: 'fast', REGION: undefined } });
    await expect(orders.read('SENDER')).rejects.toThrow("env: ['SENDER']");
    expect(await Promise.all(['MODE', 'REGION', 'UNSET', 'PATH'].map((name) => orders.read(name)))).toEqual([
      ...['fast', undefined, undefined],
      process.env['PATH'],
    ]);
    expect(process.env['SENDER']).toBe('shop');
    expect(await (await start()).read('SENDER')).toBe('shop');
  });

  it('fails if a package reads an omitted variable, unless that describes the machine', async () => {
    const orders = await start({ env: [] });
    await expect(orders.parse('SENDER')).rejects.toThrow("env: ['SENDER']");
    await expect(orders.parse('PM2_HOME')).resolves.toEqual(expect.any(String));
    await expect(orders.copy('SENDER')).resolves.toBeUndefined();
    await expect(orders.read('PM2_HOME')).rejects.toThrow("env: ['PM2_HOME']");
    expect(await (await start({ env: 'all' })).parse('SENDER')).toBe('shop');
  });

  it('fails all further calls if its code has caught that error, because it may keep the default', async () => {
    const orders = await start({ env: [] });
    await expect(orders.readOrGuess('SENDER')).rejects.toThrow('SENDER');
    await expect(orders.confirm()).rejects.toThrow('SENDER');
  });

  it('cannot write to its working directory with sandbox: true', async () => {
    const orders = await start({ sandbox: true });
    await expect(orders.save('missing/export.csv')).rejects.toThrow(/EROFS.*the option write/s);
  });
});
