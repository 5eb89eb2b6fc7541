import { parseNodeId } from '@das/kernel';
import { ConfigError, loadConfig } from '@das/platform';
import { electionConfig, createStrategyConfig } from './config.js';

const self = parseNodeId('node-1');
const createConfig = (env: Record<string, string>) => createStrategyConfig(loadConfig(electionConfig, env), self, 'i');
const createRaftEnv = (voters: string) => ({ DAS_ELECTION: 'raft', DAS_ELECTION_VOTERS: voters });

describe('the settings of the election', () => {
  it.each([
    [{ DAS_ELECTION: 'raft' }, 'DAS_ELECTION_VOTERS: raft needs a list of voters'],
    [
      createRaftEnv('node-1,node-2,node-1'),
      'DAS_ELECTION_VOTERS: node-1 is listed more than once; list each voter once',
    ],
    [createRaftEnv('node-1;node-2'), 'expected node names separated by commas'],
    [createRaftEnv(Array.from({ length: 16 }, (_, i) => `n${i}`).join(',')), 'list at most 15'],
    [
      { DAS_ELECTION_PRIORITY: 'node-1=1,node-2=3,node-1=2' },
      'node-1 is listed more than once; set one priority per node',
    ],
    [{ DAS_ELECTION_TIMEOUT_MS: '100' }, 'DAS_ELECTION_TIMEOUT_MS'],
  ])('are rejected with a message that names the correction: %j', (env, message) => {
    const refuse = (): unknown => createConfig(env);
    expect(refuse).toThrow(ConfigError);
    expect(refuse).toThrow(message);
  });

  it.each(['400', '401', '1000', '7777', '60000'])('give consistent times with a timeout of %s ms', (timeout) => {
    expect(() => createConfig({ DAS_ELECTION_TIMEOUT_MS: timeout })).not.toThrow();
  });

  it.each([
    ['node-1,node-2', 'an even number of voters (2) tolerates the loss of 0, the same as 1; add or remove one'],
    ['node-2,node-3,node-4', 'node-1 is not one of the voters'],
  ])('cause a warning if they are valid but not advisable: %s', (voters, message) => {
    expect(createConfig(createRaftEnv(voters)).warnings.join()).toContain(message);
  });
});
