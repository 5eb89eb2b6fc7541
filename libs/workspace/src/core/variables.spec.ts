import { combineVariables, divideVariables, findLocalName } from './variables.js';

const submitted = { PATH: '/home/ann/bin', OMP_NUM_THREADS: '8', SLURM_JOB_ID: '1', TMPDIR: '/scratch/1' };

it('adds a default only if the submitter has not set the variable', () =>
  expect(combineVariables({ submitted, defaults: { OMP_NUM_THREADS: '1', GOMAXPROCS: '1' } })).toEqual({
    ...submitted,
    GOMAXPROCS: '1',
  }));

it('keeps the settings of das, but not the variables of the item that has submitted the job', () => {
  const ofItem = { DAS_URL: 'u', DAS_WORKER: 'w', DAS_PARAM_x: '1', DAS_JOB: 'j-0', TRACEPARENT: 't' };
  expect(combineVariables({ submitted: ofItem, defaults: {} })).toEqual({ DAS_URL: 'u' });
});

it('takes only the variables that describe a host from another host', () => {
  const otherHost = { PATH: '/bin', DAS_TOKEN: 'secret', SLURM_NODEID: '3', TMPDIR: undefined };
  expect(combineVariables({ submitted, defaults: {}, otherHost })).toEqual({
    PATH: '/home/ann/bin',
    OMP_NUM_THREADS: '8',
    SLURM_NODEID: '3',
  });
});

describe('the variables of a copy', () => {
  const plain = { PATH: '/bin', PWD: '/p', KEYBOARD: 'de', GIT_AUTHOR_NAME: 'Ann', SERVER: 'http://localhost:80' };
  const secret = { API_KEY: 'a', DB: 'postgres://ann:pw@db/x', GH_PAT: 'a', HF_TOKEN: 'a', MYSQL_PWD: 'a' };
  const session = { SSH_AUTH_SOCK: 's', DISPLAY: ':0', SLURM_JOB_ID: '1', DAS_TOKEN: 't', DAS_JOB: 'j', TMPDIR: '/t' };
  const divided = divideVariables({ ...plain, ...secret, ...session, MY_KEY: 'k' }, ['MY_KEY']);

  it('lack session variables and secrets, unless the person has named them', () => {
    expect(divided.sent).toEqual({ ...plain, MY_KEY: 'k' });
    expect(divided.secret).toEqual(Object.keys(secret));
  });

  it.each([
    ['curl -H "key: ${API_KEY}"', 'API_KEY'],
    ['os.environ["SLURM_JOB_ID"]', 'SLURM_JOB_ID'],
    ['curl 127.0.0.1:80', 'localhost'],
    ['curl $SERVER', 'localhost'],
    ['echo $MY_KEY $API_KEYS $TMPDIR $DAS_JOB', undefined],
  ])('tie the text %s to this machine: %s', (text, name) => expect(findLocalName(text, divided)).toBe(name));
});
