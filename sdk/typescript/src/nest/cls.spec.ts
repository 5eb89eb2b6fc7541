// @isolated The hooks stay registered.
import { Injectable, Module } from '@nestjs/common';
import { Test, type TestingModule } from '@nestjs/testing';
import { CLS_ID, ClsServiceManager } from 'nestjs-cls';
import { registerContext } from '../common.js';
import { DasModule, type Jobs, type Remote, getJobsToken, getRemoteToken } from '../nest.js';

type Store = Record<string | symbol, unknown>;

const cls = ClsServiceManager.getClsService();

@Injectable()
class Orders {
  readStore = (_item?: number): unknown => cls.get();
}

@Module({ providers: [Orders] })
class OrdersModule {}

let app: TestingModule;
beforeAll(async () => {
  const pool = DasModule.registerPool({ file: __filename, module: OrdersModule, providers: [Orders], sandbox: true });
  app = await Test.createTestingModule({ imports: [DasModule.forRoot({ local: true }), pool] }).compile();
});
afterAll(() => app.close());

const call = (store: Store) => cls.runWith(store, () => app.get<Remote<Orders>>(getRemoteToken(Orders)).readStore());
const submit = (store: Store) =>
  cls.runWith(store, () => app.get<Jobs<Orders>>(getJobsToken(Orders)).submit('readStore', [1]));
const restore = (store: Store, run: () => unknown) => cls.runWith(store, run);

describe('a caller with nestjs-cls', () => {
  it('fails with the name of the hook, unless a hook reads the store or the store has no values of the program', async () => {
    registerContext<Store>('request', { capture: () => undefined, restore });
    const refusal = /has tenant in nestjs-cls.*registerContext\(/;
    await expect(call({ tenant: 'acme' })).rejects.toThrow(refusal);
    await expect(submit({ tenant: 'acme' })).rejects.toThrow(refusal);
    await expect(call({ [CLS_ID]: 7 })).resolves.toBeUndefined();
  });

  it('sends what its hook captures, without the undefined fields', async () => {
    const capture = () => ({ tenant: cls.get<unknown>('tenant'), user: { id: cls.get<unknown>('user') } });
    registerContext<Store>('request', { capture, restore });
    expect(await call({ tenant: 'acme', user: 7 })).toEqual({ tenant: 'acme', user: { id: 7 } });
    expect(await call({})).toEqual({ user: {} });
    expect(await Array.fromAsync((await submit({ user: 7 })).results())).toEqual([{ user: { id: 7 } }]);
    await expect(call({ tenant: [undefined] })).rejects.toThrow('plain JSON');
  });
});
