import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { flushPromises } from '@das/testing';
import { closeMachines } from '../../testing/machines.js';
import { type TransferJob, createTransferHost } from '../../testing/transfer-host.js';

afterEach(closeMachines);

const createHost = (command: string, setup: string, job: TransferJob = {}) =>
  createTransferHost(`${command}; : {}`, { when: 'always', setup: `mkdir d; echo 1 >d/a; ${setup}`, ...job });
const closed = 'echo 2 >d/own; chmod 600 d/own';
const large = 'truncate -s 100G d/large';

describe.each([
  [closed, 'd/own'],
  ['touch d/.netrc', 'd/.netrc'],
  ['mkdir d/.docker; touch d/.docker/config.json', 'd/.docker'],
  ['mkdir -m 700 d/own; touch d/own/b', 'd/own'],
])('a private entry that no word names itself: %s', (setup, path) => {
  it.each(['find . -name a', 'find d -name a', 'du d/* d/.[a-z]* &>/dev/null; find d/a'])(
    'needs a decision: %s',
    async (command) => {
      const host = await createHost(command, setup);
      await expect(host.run('x')).rejects.toThrow(`${path} is private`);

      host.shell(/printf .*/.exec(host.machines.notes[0]!)![0]);

      expect(await host.run('x')).toMatch(/d\/a\n$/);
      expect(existsSync(join(host.copy, path))).toBe(false);
    },
  );
});

it('does not follow a link into a private folder', async () => {
  const setup = 'mkdir -m 700 own; touch own/b; ln -s ../own/b d/link; echo own >.dasignore';
  const host = await createHost('ls d', setup);
  await expect(host.run('x')).rejects.toThrow('d/link is private');
});

it('runs without the entries after the answer "job"', async () => {
  const host = await createHost('ls -A d', `${closed}; touch d/.env`, { ask: async () => 'job' });
  await expect(host.run('x')).rejects.toMatchObject({ failure: 'ACCESS_PENDING' });
  await flushPromises();
  expect(await host.run('x')).toBe('a\n');
});

it.each([large, 'echo d/ >.dasignore'])(
  'needs its own line in a folder that travels only by name: %s',
  async (setup) => {
    const host = await createHost('ls d', `${closed}; ${setup}`);
    await expect(host.run('x')).rejects.toThrow('d/own is private');

    host.shell('rm -f d/large; echo /d/own >>.dasignore');

    expect(await host.run('x')).toBe('a\n');
  },
);

it.each([
  ['cat own/a', 'mkdir -m 700 own; echo 3 >own/a', '3\n'],
  ['ls d; cat d/own', closed, 'a\nown\n2\n'],
  ['ls d', 'chmod 700 d', 'a\n'],
  ['ls d', 'chmod 700 d; echo d >.dasignore', 'a\n'],
  ['find . -name own; ls d/.docker', 'mkdir d/.docker; touch d/.docker/own', './d/.docker/own\nown\n'],
])('sends what the command names: %s after %s', async (command, setup, output) => {
  expect(await (await createHost(command, setup)).run('x')).toBe(output);
});

it.each([
  ['', './.git/HEAD\n'],
  ['echo .git >.dasignore', ''],
])('sends .git with its folder, unless .dasignore lists it: %s', async (setup, output) => {
  const host = await createHost('find . -name HEAD', `mkdir -p .git; touch .git/HEAD; ${setup}`);
  expect(await host.run('x')).toBe(output);
});

it.each([
  ['find . -name a', closed, 'd/own'],
  ['ls -d */*', closed, 'd/own'],
  ['find . -name a', 'mkdir -m 700 d/own', 'd/own'],
  ['ls d', 'touch d/.netrc', 'd/.netrc'],
])('needs its own line in an excluded folder that travels: %s after %s', async (command, setup, path) => {
  const host = await createHost(command, `${setup}; echo d/ >.dasignore`);
  await expect(host.run('x')).rejects.toThrow(`${path} is private`);

  host.shell(`echo /${path} >>.dasignore`);

  expect(await host.run('x')).toMatch(/a\n$/);
});

describe('a private result', () => {
  const write = 'f=$(mktemp -p d); echo {} >$f; mv $f';

  it.each([
    [`${write} d/{}; cat d/[xy]`, 'x y z', 'x\ny\n'],
    [`${write} d/{}; ls d`, 'a y z', 'a\ny\nz\n'],
    ['umask 077; echo {} >>d/{}; cat d/*', 'x x z', '1\nx\nx\nz\n'],
  ])('needs no decision if a host has returned it: %s', async (command, items, output) => {
    const host = await createHost(command, '');
    const outputs = [];
    for (const item of items.split(' ')) outputs.push(await host.run(item));
    expect(outputs.at(-1)).toBe(output);
  });

  it('needs a decision if it is a folder, because this machine can put its own files there', async () => {
    const host = await createHost('mkdir -p -m 700 d/cache; grep -r secret d || true', '');
    await host.run('x');
    host.shell('echo secret >d/cache/own');

    await expect(host.run('y')).rejects.toThrow('d/cache is private');
  });

  it('gives no permission for the files of this machine in a folder that the command names', async () => {
    const host = await createHost('mkdir -p -m 700 out; ls out', '');
    await host.run('x');
    host.shell('echo secret >out/own; chmod 600 out/own');

    await expect(host.run('y')).rejects.toThrow('out/own is private');
  });

  it.each(['echo secret >>d/x', 'rm d/x; echo x >d/x; chmod 600 d/x'])(
    'needs a decision after this machine has written it: %s',
    async (change) => {
      const host = await createHost(`${write} d/{}`, '');
      await host.run('x');
      host.shell(change);
      await expect(host.run('y')).rejects.toThrow('d/x is private');

      host.shell("echo 'd/*' >.dasignore");

      await host.run('y');
    },
  );
});

describe('the transfer options alone', () => {
  it('send the files of a folder that only their owner can read', async () => {
    const host = await createHost('ls d', closed, { when: 'withoutMount', inputs: ['d'] });
    expect(await host.run('x')).toBe('a\nown\n');
  });

  it.each([
    [closed, []],
    ['touch d/.netrc', ['d']],
  ])('run no item without another private entry: %s', async (setup, inputs) => {
    const host = await createHost('ls d', setup, { when: 'withoutMount', inputs });
    await expect(host.run('x')).rejects.toThrow(/d\/(own|\.netrc)/);
  });

  it.each([
    ['d', 'touch key; chmod 600 key', 'key'],
    ['d', 'mkdir -m 700 own; touch own/key', 'own/key'],
    ['.docker', 'mkdir .docker d/.docker; touch d/.docker/key', 'd/.docker/key'],
  ])('send no private file outside of their folder %s through a link: %s', async (folder, setup, target) => {
    const link = `ln -s ../${target} ${folder}/link`;
    const host = await createHost('true', `${setup}; ${link}`, { when: 'withoutMount', inputs: [folder] });
    await expect(host.run('x')).rejects.toThrow(`${folder}/link`);
  });

  it.each([
    ['d*', 'own/key', 'd/link'],
    ['d*', 'own', 'own/key'],
    ['d*/*', 'own/key', 'd/link'],
    ['d*/*', 'own', 'own/key'],
    ['d*/link', 'own', 'own/key'],
    ['d*/*/*', 'own', 'own/key'],
    ['d*/*/key', 'own', 'own/key'],
  ])('send no private file through a link that the pattern %s reaches: %s', async (pattern, target, refused) => {
    const setup = `mkdir own; touch own/key; chmod 600 own/key; ln -s ../${target} d/link`;
    const host = await createHost('true', setup, { when: 'withoutMount', inputs: [pattern] });
    await expect(host.run('x')).rejects.toThrow(refused);
  });

  it.each([
    ['.docker/p*', 'ln -s ../config.json .docker/pub/link'],
    ['.docker/l*', 'ln -s config.json .docker/link'],
  ])('send no credentials through a link that the pattern %s reaches', async (pattern, link) => {
    const setup = `mkdir -p .docker/pub; touch .docker/config.json; ${link}`;
    const host = await createHost('true', setup, { when: 'withoutMount', inputs: [pattern] });
    await expect(host.run('x')).rejects.toThrow('/link');
  });

  it('send a link to credentials that travel anyway', async () => {
    const setup = 'mkdir .docker; echo 2 >.docker/config.json; ln -s config.json .docker/link';
    const host = await createHost('cat .docker/link', setup, { when: 'withoutMount', inputs: ['.docker'] });
    expect(await host.run('x')).toBe('2\n');
  });

  it.each(['d/ow*', 'd*'])('send no file of mode 600 that only the pattern %s reaches', async (input) => {
    const host = await createHost('true', closed, { when: 'withoutMount', inputs: [input] });
    await expect(host.run('x')).rejects.toThrow('d/own');
  });

  it('send a link to a private file that travels anyway', async () => {
    const host = await createHost('cat d/link', `${closed}; ln -s own d/link`, {
      when: 'withoutMount',
      inputs: ['d'],
    });
    expect(await host.run('x')).toBe('2\n');
  });

  it('send a link to a folder whose private files travel anyway', async () => {
    const setup = 'mkdir d/sub; echo 2 >d/sub/own; chmod 600 d/sub/own; ln -s sub d/link';
    const host = await createHost('cat d/link/own', setup, { when: 'withoutMount', inputs: ['d'] });
    expect(await host.run('x')).toBe('2\n');
  });
});
