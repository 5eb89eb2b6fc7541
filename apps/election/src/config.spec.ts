import { parseNodeId } from '@das/kernel';
import { loadConfig } from '@das/platform';
import { electionConfig, createStrategyConfig } from './config.js';

const self = parseNodeId('node-1');
const createConfig = (env: Record<string, string>, policies = {}) =>
  createStrategyConfig(loadConfig(electionConfig, env), policies, self, 'i');

describe('the settings of the election', () => {
  it.each(['400', '401', '1000', '7777', '60000'])('give consistent times with a timeout of %s ms', (timeout) => {
    expect(() => createConfig({ DAS_ELECTION_TIMEOUT_MS: timeout })).not.toThrow();
  });

  it.each([
    ['node-1,node-2', 'an even number of voters (2) tolerates the loss of 0, the same as 1; add or remove one'],
    ['node-2,node-3,node-4', 'node-1 is not one of the voters'],
  ])('cause a warning if they are valid but not advisable: %s', (voters, message) => {
    expect(createConfig({}, { election: 'raft', 'election-voters': voters }).warnings.join()).toContain(message);
  });
});
