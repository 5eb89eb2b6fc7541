import { quotasSchema } from '@das/contracts';
import { PoolQuotas } from './pool-quotas.js';

it('names the quota of the pool first, and lets a job replace an entry', () => {
  const quotas = new PoolQuotas('mail', { name: 'mail', rate: '5/s', quotas: [{ key: 'smtp', rate: '1/s' }] });
  expect(quotas.describeJob({ quotas: [{ key: 'dns' }, { key: 'smtp', concurrency: 2 }] })).toEqual({
    quotas: [{ key: 'pool:mail', rate: '5/s' }, { key: 'smtp', concurrency: 2 }, { key: 'dns' }],
  });
  expect(() => quotas.describeJob({ quotas: 'smtp' as never })).toThrow('quotas must be an array');
});

it('has a valid key of its own for any name, also without a rate', () => {
  const names = ['', 'a\tb', '\ud800', '\ud801', 'x'.repeat(196), 'x'.repeat(197)];
  const all = names.flatMap((name) => new PoolQuotas(name, {}).describeSession(undefined).quotas ?? []);
  expect(quotasSchema.parse(all)).toHaveLength(names.length);
});

it('sends the limits for tenants only with a tenant', () => {
  const perTenant = { concurrency: 1 };
  const quotas = new PoolQuotas('mail', { name: 'mail', perTenant });
  expect(quotas.describeSession(undefined)).toEqual({ quotas: [{ key: 'pool:mail' }] });
  expect(quotas.describeSession('acme')).toMatchObject({ tenant: 'acme', perTenant });
  expect(quotas.describeJob({ tenant: 'acme', perTenant: {} }).perTenant).toEqual({});
});

it('gives each tenant the limits that a function returns', () => {
  const quotas = new PoolQuotas('mail', { perTenant: (tenant) => ({ rate: tenant === 'free' ? '1/s' : '9/s' }) });
  expect(quotas.describeSession('free').perTenant).toEqual({ rate: '1/s' });
  expect(quotas.describeJob({ tenant: 'acme' }).perTenant).toEqual({ rate: '9/s' });
  const late = new PoolQuotas('mail', { perTenant: async () => ({ rate: '1/s' }) } as never);
  expect(() => late.describeSession('acme')).toThrow('not a value of the type Promise');
});

it('keeps pools without a name apart if their limits differ', () => {
  const all = [{}, { rate: '2/s' }, { rate: '3/s' }, { perTenant: { rate: '2/s' } }, { rate: '2/s', timeoutMs: 5 }];
  const keys = all.map((options) => new PoolQuotas('mail.js', options).describeSession(undefined).quotas?.[0]?.key);
  expect(keys.map((key) => keys.indexOf(key))).toEqual([0, 1, 2, 3, 1]);
});

it('lets the sessions of all tenants share the concurrency of the pool', () => {
  const quotas = new PoolQuotas('mail', { concurrency: 2, itemsPerSlot: 3 });
  expect(quotas.describeSession('acme').quotas?.[1]).toMatchObject({ concurrency: 6 });
  expect(quotas.describeSession('acme').quotas).toEqual(quotas.describeSession('bolt').quotas);
});
