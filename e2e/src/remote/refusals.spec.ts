// @tier release
import { spawnSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { createId } from '@das/platform/basics';
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { type Distribution, compareWithShell, runOnFreshRemoteNode, saveHome } from '../workspace/differential.js';
import { RemoteSite } from './site.js';
import { chooseLab, expectRefusals, holdLocally } from './places.js';
import { refusedTasks, repeat } from './tasks/refused.js';

needs('venv', 'wget');

const site = new RemoteSite();

describe('work that a remote worker cannot do', () => expectRefusals(site, refusedTasks));

describe('an item that fails remotely runs again locally', () => {
  const task = {
    title: 'a program needs the desktop session',
    files: { 'project/call.sh': 'echo $1 ${DISPLAY:?is not set}\n' },
    profile: 'export DISPLAY=:7',
    ...repeat(6, 'sh call.sh {}'),
    prints: /^0 :7\n/,
  };
  const failRemotely: Distribution = async (run) => {
    await site.waitUntilUnmounted();
    const { prelude, readNotes, release } = holdLocally(site);
    const ended = run(prelude);
    try {
      await until('lab-2 returns a failed item', async () =>
        (await site.listAttempts()).some(({ reason }) => reason?.includes('failed there')),
      );
    } finally {
      release();
    }
    const outcome = await ended;
    expect(readNotes()).toMatch(/\[lab-2\] .* item \d+ failed there, but succeeded on your machine/);
    return outcome;
  };
  compareWithShell(() => site.terminal, [task], failRemotely);
});

it('grep stays on the remote node, although it answers with an exit code', async () => {
  const items = 300;
  const gate = `${site.terminal.folder}/go`;
  const slowLocally = `[ $DAS_NODE = lab-2 ] || [ -e ${gate} ] || sleep 1`;
  await saveHome(site.terminal, { files: { 'project/wanted': `${items - 1}\n` } });
  // Until the next job exists, the test sees this one, in which lab-2 has no part.
  await site.run('das run true ::: earlier');
  const ended = site.terminal.shell(
    `cd ~/project; das run --range 0:${items} --command '${slowLocally}; grep -x {} wanted'`,
  );
  await until('lab-2 has counted a failure', site.hasCommitted).finally(() => writeFileSync(gate, ''));
  const { stdout, stderr } = await ended;
  expect({ stdout, stderr }).toEqual({ stdout: `${items - 1}\n`, stderr: expect.not.stringContaining('[lab-2]') });
});

it('a node deletes a permitted secret with the job, also if its last worker has ended long before', async () => {
  const secret = createId();
  const isOnNode = (): boolean => spawnSync('grep', ['-rqF', '-D', 'skip', '-e', secret, site.lab.home]).status === 0;
  await site.run(`mkdir -p ~/kept; cd ~/kept; echo GITHUB_PAT=${secret} > ~/.Renviron; echo x > ~/diary`);
  // The node looks for idle jobs at each heartbeat, and nothing shows that it has.
  const items = 'echo a; until grep -qs failed ~/kept.log; do sleep 0.1; done; sleep 6';
  const run = `das run --follow --node lab-2 --include ~/.Renviron 'cd; wc -l .Renviron diary; : {}'`;
  const ended = site.terminal.shell(`cd ~/kept; (${items}) | ${run} 2> ~/kept.log`);
  await until('the node has the file', async () => isOnNode());
  await ended;
  await until('the node has deleted it', async () => !isOnNode());
});

it('no remote worker runs a job with the token in a variable, also not in a retry', async () => {
  await saveHome(site.terminal, {});
  const line = `exec 2>&1; export KEY=$(eval "$(das env)"; echo "$DAS_TOKEN")
echo 'echo $1=\${KEY-unset}' > show.sh
das run --node lab-2 --env KEY sh show.sh ::: a; das retry last --all`;
  const { stdout } = await runOnFreshRemoteNode(site.terminal, {}, line);
  expect(stdout).toMatch(/(has \$KEY, and a token[^]*){2}/);
  expect(stdout).not.toContain('a=');
});

it('a remote worker gets a variable of the user with the prefix of das, and runs no command that names a withheld one', async () => {
  await saveHome(site.terminal, { files: { 'project/a': 'text\n' } });
  const line = `exec 2>&1; export DAS_EXT=.up DISPLAY=3
das run --node lab-2 'cat {} > {}$DAS_EXT' ::: a
das run --node lab-2 'cat {} > {}$DISPLAY' ::: a
das run --node lab-2 --env DISPLAY 'cat {} > {}$DISPLAY' ::: a; cat a a.up a3`;
  const { stdout } = await runOnFreshRemoteNode(site.terminal, {}, line);
  expect(stdout).toMatch(/error: [^]*only with --env DISPLAY[^]*\ntext\ntext\ntext\n$/);
});

describe('a remote item gets nothing and changes nothing, even if it ignores the error', () => {
  const secret = createId();
  const home = {
    files: { '.ssh/id_rsa': secret, 'project/.env': `TOKEN=${secret}`, 'project/.git/hooks/sample': '' },
    setup: 'ln -s .env to-env; python3 -m venv --without-pip venv',
    profile: '. venv/bin/activate',
  };

  it.each([
    'cat ~/.ssh/id_rsa',
    'cat to-env',
    'cat ~/.local/state/das/workspaces/*',
    'echo x > .git/hooks/x',
    'echo x >> venv/bin/activate',
  ])('%s', async (attack) => {
    await saveHome(site.terminal, home);
    const { tree } = await runOnFreshRemoteNode(site.terminal, home, '');
    const line = `exec 2>&1; ${chooseLab}\ndas run --range 0:1 --command '${attack}; touch result-{}'`;
    const outcome = await runOnFreshRemoteNode(site.terminal, home, line);
    expect(outcome).toEqual({ code: 1, tree, stdout: expect.stringMatching(/error: [^]*an item (reads|writes) /) });
    expect(outcome.stdout).not.toContain(secret);
    expect(spawnSync('grep', ['-rlF', '-D', 'skip', '-e', secret, site.lab.home]).stdout.toString()).toBe('');
  });
});
