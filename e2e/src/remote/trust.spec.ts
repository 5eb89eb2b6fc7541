// @tier release
// @needs procps
import { spawnSync } from 'node:child_process';
import { createId } from '@das/platform/basics';
import { spell } from '../access/submitter.js';
import { until } from '../support/harness.js';
import { compareWithShell, saveHome } from '../workspace/differential.js';
import { onlyRemote } from './places.js';
import { RemoteSite } from './site.js';
import { variableTasks } from './tasks/variables.js';

const site = new RemoteSite();
const { run } = site;

describe('a remote worker has the variables of the shell', () =>
  compareWithShell(() => site.terminal, variableTasks, onlyRemote(site)));

it('no machine stores a variable, during the job or after it', async () => {
  const secret = createId();
  const search = () => spawnSync('grep', ['-rlF', '-D', 'skip', '-e', secret, site.lab.home, site.clusterHome]).stdout;
  await saveHome(site.terminal, {});
  const command = 'echo ${#API_KEY}; sleep 600; : {}';
  const job = await run(`cd ~/project; API_KEY=${spell(secret)} das run --detach --node lab-2 '${command}' ::: 1`);
  const readCommands = () => spawnSync('ps', ['-e', '-ww', '-o', 'args']).stdout.toString();
  await until('the item runs', async () => site.hasMount() && /^sleep 600$/m.test(readCommands()));
  expect(search().toString()).toBe('');
  expect(readCommands().includes(secret)).toBe(false);
  await run(`das cancel ${job}`);
  await site.waitUntilUnmounted();
  expect(search().toString()).toBe('');
});

it('--limit processes holds on a node without control groups', async () => {
  const program = `import os
count, (reader, writer) = 0, os.pipe()
try:
    while count < 60:
        if os.fork() == 0:
            os.close(writer)
            os._exit(len(os.read(reader, 1)))
        count += 1
except BlockingIOError:
    pass
print(count)`;
  await saveHome(site.terminal, { files: { 'project/fork.py': program } });
  const count = Number(await run(`cd ~/project; das run --node lab-2 --limit processes=20 'python3 fork.py {}' ::: 1`));
  expect(count > 5).toBe(true);
  expect(count < 20).toBe(true);
});

describe('a user who has only logged in', () => {
  const asGuest = (line: string) =>
    site.terminal.shell(`(export HOME=~/guest; unset DAS_HOME XDG_STATE_HOME; cd ~/p; ${line})`);
  const clients = {
    command: 'das run --node lab-2 cat ::: a',
    python: `python3 -c 'import das_node, pathlib
print(das_node.Executor(cluster=das_node.Cluster(labels={"site": "lab"})).submit(pathlib.Path("a").read_text).result(), end="")'`,
  };

  it.each(Object.entries(clients))('sends files only after --trust, with the %s client', async (name, line) => {
    await saveHome(site.terminal, { files: { 'guest/p/a': 'diary\n' } });
    const [login] = /echo \S+ \| das login \S+/.exec(await run(`das token create ${name}`))!;
    expect(await asGuest(login)).toMatchObject({ code: 0 });
    const refused = await asGuest(line);
    expect(refused).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('das login --trust') });
    expect(refused.stderr).toMatch(/--sandbox|sandbox=True/);
    expect((await asGuest('das login --trust')).stderr).toContain('your variables');
    expect(await asGuest(line)).toMatchObject({ code: 0, stdout: 'diary\n' });
  });
});
