import { combineVariables, explainWithheld, selectRemoteVariables } from './variables.js';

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

describe('a remote worker', () => {
  const session = { SSH_AUTH_SOCK: 's', DISPLAY: ':0', DBUS_SESSION_BUS_ADDRESS: 'b', XDG_RUNTIME_DIR: '/r' };

  it('gets all variables except those of das and of the desktop session', () => {
    const others = { ...submitted, TOKENIZER: 'bert', BACKUP_PASSWORD: 'p', MAX_TOKENS: '7', DB: 'pg://a:pw@db/x' };
    expect(selectRemoteVariables({ ...others, ...session, DAS_TOKEN: 't' }, [], []).variables).toEqual(others);
  });

  it('gets the variables of the user, whatever their prefix', () => {
    const own = { DAS_EXT: '.up', DAS_WORKERS: '3', DAS_VALUE_A: '1', SSH_TARGET: 'lab', DBUS_FILE: 'a' };
    const { variables } = selectRemoteVariables(own, [], []);
    expect(combineVariables({ submitted: variables, defaults: {} })).toEqual(own);
  });

  it('gets a variable of the session if --env names it', () =>
    expect(selectRemoteVariables(session, ['DISPLAY'], []).variables).toEqual({ DISPLAY: ':0' }));
});

it('finds a withheld variable in an exported function of the command', () => {
  const sent = { 'BASH_FUNC_show%%': '() { echo $DISPLAY; }' };
  const code = { language: 'command', filename: '', digest: '' } as const;
  const job = { code, shellText: 'show {}', variables: { ...sent, DISPLAY: ':1' } };
  expect(explainWithheld(job, sent, [])).toContain('$DISPLAY');
});
