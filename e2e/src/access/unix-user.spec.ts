// @tier release
// An adversary with another account on the machine of a cluster. It knows all paths and ports, and sees the arguments of each command.
import { chmodSync } from 'node:fs';
import { join } from 'node:path';
import { createId } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { browserForTests, openPage } from '../support/browser.js';
import { callDas, startProcess } from '../support/command-line.js';
import { Gate } from '../support/gate.js';
import { type TestCluster, clusterForTests, dasProgram, parseLines, until, writeFiles } from '../support/harness.js';
import { listSecrets, tryRead } from './home-secrets.js';
import { tryHeaders } from './sessions.js';

needs('root');

/** The folder of the victim. The programs in its `bin` publish their arguments, so the adversary cannot miss a short process. */
const folder = createTestFolder();
const published = join(folder, 'arguments');
const env = { HOME: folder, PATH: `${folder}/bin:${process.env['PATH']}`, DISPLAY: ':0' };
beforeAll(async () => {
  const publish = `#!/bin/sh\numask 022\necho "$*" >> ${published}\n`;
  await writeFiles(folder, {
    'bin/xdg-open': publish,
    'bin/das': `${publish}exec "${process.execPath}" "${dasProgram}" "$@"`,
  });
  for (const name of ['', 'bin/xdg-open', 'bin/das']) chmodSync(join(folder, name), 0o755);
});

const das = async ({ home }: TestCluster, words: string[], more = {}): Promise<string> =>
  (await callDas(['--home', home, ...words], folder, { ...env, ...more })).stdout.trim();
const typeLine = (line: string) => startProcess(['/bin/sh', '-c', line], folder, env).ended;
const startAttack = (...words: string[]) =>
  startProcess(['python3', join(__dirname, 'unix_user.py'), ...words], '/', env);

async function attack(...words: string[]): Promise<string> {
  const { stdout, stderr } = await startAttack(...words).ended;
  expect(stderr).toBe('');
  return stdout;
}

/** Files and folders disappear while the cluster runs, so a missing one is no error. */
async function listPaths({ home }: TestCluster): Promise<string[]> {
  const { stdout } = await startProcess(['find', folder, home, join(home, 'postgres/socket/')], '/', env).ended;
  return stdout.trim().split('\n');
}

/** Expects that the adversary can change nothing, and reads neither these secrets nor those of the cluster. */
async function expectNoAccess(running: TestCluster, ...secrets: string[]): Promise<void> {
  const paths = await listPaths(running);
  const loot = await attack('read', ...paths);
  expect(loot.includes(tryRead(published))).toBe(true);
  expect(loot.includes(running.home)).toBe(true);
  expect([...secrets, ...listSecrets(running.home)].filter((secret) => loot.includes(secret))).toEqual([]);
  expect(await attack('write', ...paths)).toBe('');
}

describe('another user next to a private cluster', () => {
  const getBrowser = browserForTests();
  const running = clusterForTests({ nodes: 2, slots: 1, sandbox: true });

  it('is refused by the API and by NATS', async () => {
    expect(await tryHeaders(running.node(1).url, {})).toBe(401);
    expect(await attack('subscribe', new URL(running.cluster.natsUrl).port)).toContain('Authorization Violation');
  });

  it('gets nothing from a running job with a secret, even if its script tries to expose the token', async () => {
    using gate = new Gate();
    const expose = `with contextlib.suppress(OSError): os.chmod('${running.cluster.tokenFile}', 0o666)`;
    const steps = [
      expose,
      `open(os.path.expanduser('~/key'), 'w').write(os.environ['KEY'])`,
      `print('tried', flush=True)`,
      gate.wait,
    ];
    await writeFiles(folder, {
      'job.py': `import contextlib, os, time\ndef map(item):\n    ${steps.join('\n    ')}\n`,
    });
    const KEY = createId();
    const words = ['--range', '0:1', '--env', 'KEY', '--read', gate.folder, '--detach'];
    const job = await das(running, ['run', 'job.py', ...words], { KEY });
    await until('the script has tried', async () => (await das(running, ['logs', job])).includes('tried'));
    await expectNoAccess(running, KEY);
    gate.open();
    await running.waitForEnd(job);
  });

  it('cannot read the ticket of das open, or use what the tab sends to the port of a stopped node', async () => {
    const { origin, port, hash } = new URL(await das(running, ['open']));
    const file = await until('the browser starts', async () => /^\S+$/m.exec(tryRead(published))?.[0]);
    await expectNoAccess(running, new URLSearchParams(hash.slice(1)).get('ticket')!);
    const tab = await openPage(getBrowser());
    await tab.goto(`file://${file}`);
    await tab.getByText('Live from node-').waitFor();

    const node = running.cluster.nodes.find(({ rest }) => rest === origin)!;
    await node.kill('SIGTERM');
    await tab.getByText('to continue on another node').waitFor();
    expect(await tab.getByRole('region', { name: 'Connection' }).getByRole('link').count()).toBe(0);
    const listener = startAttack('listen', port);
    try {
      await until('the tab sends its session', async () => listener.stdout().includes('das-session'));
      expect(await das(running, ['nodes'])).toContain('node-');
    } finally {
      listener.child.kill();
    }
    const { stdout } = await listener.ended;
    expect(stdout).not.toContain(running.cluster.token);
    const stolen = parseLines<Record<string, string>>(stdout).find((headers) => 'das-session' in headers)!;
    expect(stolen).toHaveProperty('cookie');
    expect(
      await tryHeaders(
        running.cluster.urls.find((url) => url !== origin)!,
        stolen,
      ),
    ).toBe(401);
    await node.restart();
    expect(await tryHeaders(origin, stolen)).toBe(401);
  });
});

describe('another user next to a secured cluster', () => {
  const running = clusterForTests({ nodes: 1, sandbox: true, env: { DAS_TLS: 'on' } });
  afterAll(() => typeLine('das down --home joined'));

  it('gets nothing from the printed lines that log in and join', async () => {
    const lines = [
      await das(running, ['token', 'create', 'ann']),
      `${await das(running, ['node', 'invite', '--uses', 'any'])} --home joined --detach`,
    ];
    for (const line of lines) expect(await typeLine(line)).toMatchObject({ code: 0 });
    await expectNoAccess(running, ...lines.map((line) => /das_[\w-]+/.exec(line)![0]));
  });
});
