import { CommonSettings, loadSecretBox } from '@das/platform';
import { ExecutorSettings } from '../config.js';
import { VariablesService } from './variables.service.js';

const token = 'the-token-of-the-cluster';

function load(names: string, variables: Record<string, string> = {}): VariablesService {
  const env = { DAS_NODE: 'node-1', DAS_TOKEN: token, DAS_SCRIPT_ENV: names, ...variables };
  const service = new VariablesService(env, new ExecutorSettings(env), new CommonSettings(env));
  service.load();
  return service;
}

describe('the variables of a script', () => {
  const sealedEnv = loadSecretBox(new CommonSettings({ DAS_NODE: 'node-1', DAS_TOKEN: token }))?.seal(
    'j-1',
    '{"B":"job"}',
  );
  const spec = { job: 'j-1', sealedEnv } as Parameters<VariablesService['open']>[0];

  it('come from the node and from the job', () =>
    expect(load('A,B', { A: 'a', B: 'b', C: 'c' }).open(spec).env).toEqual({ A: 'a', B: 'job' }));

  it('stop a node that lacks one', () => expect(() => load('A')).toThrow(/pass A .*not set/));

  it('are not omitted by a node with another token', () =>
    expect(() => load('', { DAS_TOKEN: 'the-token-of-another-cluster' }).open(spec)).toThrow('token of this node'));
});
