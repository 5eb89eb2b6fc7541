import { StubCluster } from '../testing/stub-cluster.js';

const stub = StubCluster.forTests();

it('names the variables of the shell that a command uses but does not get', async () => {
  const env = { DAS_URL: stub.url, DAS_TOKEN: 't', KEY: 'k', B: '', GIVEN: '', OWN: '', PATH: '' };
  const command = 'OWN=1; echo $KEY ${B} $GIVEN $OWN $PATH $UNSET';
  const { err } = await stub.das(['run', '--command', command, '--env', 'GIVEN', '--range', '0:1'], env);
  expect(err).toContain('add --env KEY --env B\n');
});
