import { StubCluster, view } from '../testing/stub-cluster.js';

const stub = StubCluster.forTests();

it.each([
  ['job.py', 'hint: the job has only'],
  ['out/a', 'hint: out/a does not exist in'],
])('suggests --include %s only if the file exists', async (path, expected) => {
  const hint = `the job has only the files that are sent with it: --include ${path}`;
  const job = view('failed', { failure: { code: 'COMMAND_FAILED', message: 'exit code 1', hint } });
  stub.routes['GET /v1/jobs/j-1'] = (_, response) => response.end(JSON.stringify(job));
  expect((await stub.das(['run', '--command', 'true', '--range', '0:1'])).err).toContain(expected);
});

it('names the variables of the shell that a command uses but does not get', async () => {
  const env = { DAS_URL: stub.url, DAS_TOKEN: 't', KEY: 'k', B: '', GIVEN: '', OWN: '', PATH: '' };
  const command = 'OWN=1; echo $KEY ${B} $GIVEN $OWN $PATH $UNSET';
  const { err } = await stub.das(['run', '--command', command, '--env', 'GIVEN', '--range', '0:1'], env);
  expect(err).toContain('add --env KEY --env B\n');
});
