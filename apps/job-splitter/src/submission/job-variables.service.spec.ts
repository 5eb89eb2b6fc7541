import type { JobSpec } from '@das/contracts';
import type { CommonSettings } from '@das/platform';
import type { StoreClient } from '@das/store-client';
import { JobVariablesService, describeLateVariables } from './job-variables.service.js';

type Env = Record<string, string | null>;
const jobs = new Map<string, JobSpec>();
const store = { readJob: async (job: string) => ({ record: { spec: jobs.get(job) } }) } as unknown as StoreClient;
const create = (DAS_TOKEN?: string) => new JobVariablesService({ DAS_TOKEN } as CommonSettings, store);
const variables = create('token');

async function submit(env?: Env, from?: JobSpec, through = variables): Promise<JobSpec> {
  const job = `j-${jobs.size}`;
  const { sealedEnv } = await through.seal(job, { env, envFrom: from?.job });
  jobs.set(job, { job, sealedEnv } as JobSpec);
  return jobs.get(job)!;
}

describe('the variables of a job', () => {
  it('are copied from another job if they have no value, and can be compared', async () => {
    const old = await submit({ A: 'a', B: 'b', C: 'c' });
    const copy = await submit({ A: null, B: '' }, old);
    expect(variables.haveEqualValues(copy, await submit({ B: '', A: 'a' }))).toBe(true);
    for (const env of [{ A: 'a', B: 'b' }, { A: 'a' }, undefined] as (Env | undefined)[])
      expect(variables.haveEqualValues(copy, await submit(env))).toBe(false);
    expect(variables.haveEqualValues(await submit({}), await submit())).toBe(true);
  });

  it('are refused without a value, above the size limit, and without the right token', async () => {
    const old = await submit({ A: 'a' });
    await expect(submit({ A: null })).rejects.toThrow('A has no value');
    await expect(submit({ toString: null }, old)).rejects.toThrow('toString has no value');
    await expect(submit({ A: 'x'.repeat(40_000) })).rejects.toThrow('40008 bytes');
    await expect(submit({ A: null }, old, create('new'))).rejects.toThrow('another token');
    await expect(submit({ A: 'a' }, undefined, create())).rejects.toThrow('no token');
  });

  it('get a note if the interpreter reads them only at its start', () =>
    expect(describeLateVariables({ params: {}, env: { A: null, PYTHONPATH: null } })).toEqual([
      expect.stringMatching(/^PYTHONPATH: only programs/),
    ]));
});

it.each(['Bearer token', `das_abcdefghij_${'s'.repeat(43)}.pin`])('refuses the token in the value %s', (value) =>
  expect(submit({ A: 'a', B: value })).rejects.toThrow('B contains a token'),
);
