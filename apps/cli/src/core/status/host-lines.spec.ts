import { describeHost, explainLateHost, listHostNotes, explainMountObstacle } from './host-lines.js';

type Host = Parameters<typeof describeHost>[0];
const obstacle = { cause: 'it is off', hint: 'switch it on' };
const create = (state: Host['state'], more: Partial<Host> = {}): Host => ({
  name: 'm2',
  state,
  isSaved: false,
  warnings: [],
  ...more,
});

describe('a host', () => {
  it('gets one note for each slow step, warning, outage and failure', () => {
    const quick = create('preparing', { step: 'downloading Python' });
    const begun = create('preparing', { step: 'uploading das' });
    const uploading = { ...begun, isSlow: true };
    const lost = create('lost', { obstacle });
    const ready = create('ready', { warnings: ['no FUSE'] });
    const story = [create('connecting'), quick, begun, uploading, uploading, ready, ready, lost, lost, create('ready')];

    const notes = [...story, create('failed', { obstacle })]
      .flatMap((host, at) => listHostNotes(story[at - 1], host))
      .map(({ message }) => message);

    expect(notes).toEqual([
      'm2: uploading das',
      'm2: no FUSE',
      'm2: it is off; das connects again',
      'm2 is connected again',
      'm2 takes no part, because it is off; switch it on',
    ]);
  });

  it('is late by its state at the end of the job, or by the time of its start', () => {
    expect(explainLateHost(create('connecting'), 0)).toContain('during the login');
    expect(explainLateHost(create('failed', { obstacle }), 0)).toBe('it is off; switch it on');
    expect(explainLateHost(create('ready', { mountObstacle: { reason: 'no FUSE' } }), 0, 'command')).toBe(
      'it cannot use your programs; add --host-programs',
    );
    expect(explainLateHost(create('ready'), 0.9)).toContain("much of the job's time");
    expect(explainLateHost(create('preparing', { mayLackMount: true }), 0, 'command')).toContain('add --host-programs');
    expect(explainLateHost(create('preparing', { mayLackMount: true }), 0)).toContain('need not wait');
    expect(explainLateHost(create('ready'), 0.1)).toBeUndefined();
  });

  it('has a line with its slots and its jobs, or with its obstacle', () => {
    const hosts = [
      create('ready', { slots: 1, isSaved: true }),
      create('ready', { slots: 2 }),
      create('lost', { obstacle }),
    ];
    expect(hosts.map(describeHost)).toEqual([
      'm2: 1 slot, for all jobs',
      'm2: 2 slots, for jobs that name it with -S',
      'm2: connecting again; it is off; switch it on',
    ]);
  });
});

it.each([
  ['command', false, '; add --host-programs to let m2 use its own programs'],
  ['python', false, ''],
])('offers only a flag that works, before the repair (%s, sandbox: %s)', (language, hasSandbox, offer) => {
  const mountObstacle = { reason: 'it has no FUSE', remedy: 'run', command: 'ssh -t m2 repair' };
  expect(explainMountObstacle(create('ready', { hasSandbox, mountObstacle }), language)).toBe(
    `m2 cannot use the programs of your machine, because it has no FUSE${offer}. To let it use yours, run:\n  ssh -t m2 repair`,
  );
});

it.each([
  ['python', /--sandbox and --include PATH .* do not return.* own Python.*DAS_SSH_SETUP='PATH=FOLDER\/bin:\$PATH'$/],
  ['nodejs', /--sandbox and --include PATH .* do not return, so return their contents$/],
])('offers a sandbox together with all that working code in %s needs there', (language, recipe) => {
  const host = create('ready', { hasSandbox: true, mountObstacle: { reason: 'it has no FUSE' } });
  expect(explainMountObstacle(host, language)).toMatch(recipe);
});
