import type { AccessAnswer, AccessQuestion } from '@das/file-service';
import { flushPromises } from '@das/testing';
import { closeMachines } from '../../testing/machines.js';
import { type TransferJob, createTransferHost } from '../../testing/transfer-host.js';

afterEach(closeMachines);

const settings = 'mkdir conf; echo "a: 1" >conf/a.yaml';
const password = `${settings}; echo "password: x8Kq2mPz71" >conf/db.yaml`;
const createHost = (setup: string, job: TransferJob = {}, command = 'sh run {}') =>
  createTransferHost(command, { when: 'always', setup: `echo 'cat conf/*.yaml' >run; ${setup}`, ...job });
/** With this code, the node leaves the job, and no item fails. */
const leaves = { failure: 'WORKSPACE_UNAVAILABLE', message: expect.stringContaining('is private') };

it.each([
  ['echo "password: x8Kq2mPz71" >conf/db.yaml', 'conf/db.yaml'],
  ['touch conf/own.yaml; chmod 600 conf/own.yaml', 'conf/own.yaml'],
  ['mkdir -m 700 conf/own; touch conf/own/a', 'conf/own'],
  ['touch .env', '.env'],
  ['touch conf/.env.local; echo other >.dasignore', 'conf/.env.local'],
  ['touch .netrc', '.netrc'],
  [`printf -- '-----BEGIN USER NKEY SEED-----\\nSU${'A'.repeat(56)}\\n' >app.creds`, 'app.creds'],
  ['mkdir conf/prod.env; touch conf/prod.env/a', 'conf/prod.env'],
  ['touch ../db.yaml; chmod 600 ../db.yaml; ln -s ../../db.yaml conf/db.link', 'conf/db.link'],
  ['touch "conf/[a] *.env"', "'conf/[a] *.env'"],
])('a host runs no item without a private path, until .dasignore lists it: %s', async (setup, path) => {
  const host = await createHost(`${settings}; ${setup}`);
  for (const item of ['x', 'y']) await expect(host.run(item)).rejects.toMatchObject(leaves);
  expect(host.machines.notes).toEqual([expect.stringContaining(`--include ${path}\n`)]);

  host.shell(/printf .*/.exec(host.machines.notes[0]!)![0]);

  expect(await host.run('x')).toBe('a: 1\n');
});

it.each([
  'touch .env.example',
  'mkdir -p .env/bin .git node_modules/a; touch .env/pyvenv.cfg node_modules/a/.env',
  'mkdir data; touch data/.env; truncate -s 100G data/large',
  'mkdir data; touch data/.env; echo data/ >.dasignore',
])('needs no decision on what is not private, or lies in a folder that stays: %s', async (setup) => {
  const host = await createHost(`${settings}; ${setup}`);
  expect(await host.run('x')).toBe('a: 1\n');
});

it('needs no decision on a file that the command names', async () => {
  const host = await createHost('echo X=1 >own; chmod 600 own', {}, 'cat own; : {}');
  expect(await host.run('x')).toBe('X=1\n');
});

it('needs a decision on a private folder of which the command names only one file', async () => {
  const host = await createHost('mkdir -m 700 own; touch own/a own/b', {}, 'cat own/a; : {}');
  await expect(host.run('x')).rejects.toMatchObject(leaves);
});

it('does not follow a link with the stem of an item into a private folder', async () => {
  const own = 'mkdir -m 700 own; echo secret >own/b; echo own >.dasignore';
  const folder = 'mkdir data; echo 1 >data/a.yaml; truncate -s 100G data/large; ln -s ../own/b data/a.txt';
  const host = await createHost(`${own}; ${folder}; echo 'cat data/a.* 2>/dev/null; true' >run`);
  expect(await host.run('data/a.yaml')).toBe('1\n');
});

it.each(['echo "password: x8Kq2mPz71" >data/a.local.yaml', 'touch data/a.local.yaml; chmod 600 data/a.local.yaml'])(
  'needs a decision on a private file with the stem of an item, also in a folder that stays: %s',
  async (setup) => {
    const folder = 'mkdir data; echo 1 >data/a.yaml; truncate -s 100G data/large';
    const host = await createHost(`${folder}; ${setup}`, {}, 'cat {}');
    await expect(host.run('data/a.yaml')).rejects.toThrow('data/a.local.yaml is private');

    host.shell('echo a.local.yaml >.dasignore');

    expect(await host.run('data/a.yaml')).toBe('1\n');
  },
);

it.each(['touch conf/.env', 'echo "password: x8Kq2mPz71" >conf/.db.yaml'])(
  'sends a named folder without a private file that .dasignore lists: %s',
  async (setup) => {
    const host = await createHost(`${settings}; ${setup}; echo '/conf/.*' >.dasignore`, {}, 'ls -A conf; : {}');
    expect(await host.run('x')).toBe('a.yaml\n');
  },
);

it('stops a host when a file becomes private during the job', async () => {
  const host = await createHost(settings);
  await host.run('x');
  host.shell('chmod 600 conf/a.yaml');
  await expect(host.run('y')).rejects.toMatchObject(leaves);
});

describe('a terminal', () => {
  async function decide(answer: AccessAnswer) {
    const questions: AccessQuestion[] = [];
    let reply: (answer: AccessAnswer) => void;
    const ask = (question: AccessQuestion) => {
      questions.push(question);
      return new Promise<AccessAnswer>((resolve) => (reply = resolve));
    };
    const host = await createHost(`${password}; touch .env; printf old >.dasignore`, { ask });
    for (const item of ['x', 'y']) await expect(host.run(item)).rejects.toMatchObject({ failure: 'ACCESS_PENDING' });
    expect(questions).toEqual([{ node: 'lab-2', omitted: ['.env', 'conf/db.yaml'] }]);
    reply!(answer);
    await flushPromises();
    return host;
  }

  it.each([
    ['job', 'old'],
    ['always', 'old\n/.env\n/conf/db.yaml\n'],
  ] as const)('lets the host work without the files after the answer "%s"', async (answer, rules) => {
    const host = await decide(answer);

    expect(await host.run('x')).toBe('a: 1\n');
    expect(host.shell('cat .dasignore')).toBe(rules);
  });

  it('shows the flags after "no", and asks no more', async () => {
    const host = await decide('no');

    await expect(host.run('x')).rejects.toMatchObject(leaves);
    expect(host.machines.notes).toEqual([expect.stringContaining('--include .env --include conf/db.yaml')]);
  });
});
