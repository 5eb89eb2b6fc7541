// @tier ci
// @needs system-python
import { randomBytes } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { api } from '@das/contracts';
import { readState } from '@das/cluster-home';
import { needs } from '@das/testing/run';
import { strToU8, zipSync } from 'fflate';
import { Gate } from '../support/gate.js';
import { findFreePorts } from '../grpc/clients.js';
import { needsCluster, patientDetectors, repository, until, waitForEnd, writeFiles } from '../support/harness.js';
import { InstalledPackage } from '../support/installed-package.js';
import { OtlpReceiver } from '../support/otlp-receiver.js';
import { Rest } from '../support/rest.js';
import { TwoMachines } from '../support/two-machines.js';

needsCluster();
needs('mount', 'iproute', 'venv');

/** Loads all chunks but the entries, among them those for MQTT and S3. We use none of the optional libraries of Nest. */
const importChunks = `for (const name of require('node:fs').readdirSync(process.argv[2]))
  if (/-.{8}[.]js$/.test(name))
    try { console.log(Object.keys(require(process.argv[2] + name)).join(' ')); }
    catch (error) { if (!error.message.includes('imported by "@nestjs/')) throw error; }`;
const files = {
  'import-chunks.cjs': importChunks,
  'square.py': 'def map(n):\n    return n * n\n',
  'factor.cts': 'export const factor: number = 2;\n',
  'double.ts': "import { factor } from './factor.cjs';\nexport const map = (n: number): number => n * factor;\n",
  'peek.py': 'import os, sys\ndef map(n):\n    return [os.path.exists(os.environ["FILE"]), sys.hexversion]\n',
  'old-node.cjs': "Object.defineProperty(process.versions, 'node', { value: '18.20.4' });",
};
const createCertificate =
  'openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -subj /CN=das -keyout node.key -out node.crt';

/** The tests continue each other, because each start of a cluster takes seconds. */
describe('the installed package', () => {
  const machines = new TwoMachines();
  let installed: InstalledPackage;
  let collector: OtlpReceiver;
  const connect = async (): Promise<Rest> => {
    const { nodes, tokenFile } = (await readState(join(installed.home, '.local/state/das', hostname())))!;
    return new Rest(nodes[0]!.rest!, (await readFile(tokenFile, 'utf8')).trim());
  };

  beforeAll(async () => {
    await machines.make();
    [installed, collector] = [new InstalledPackage(machines.folder), await OtlpReceiver.listen()];
    machines.env = patientDetectors;
    machines.program = [...installed.asUser, 'das'];
    await installed.install();
    await writeFiles(installed.home, files);
  }, 600_000);
  afterAll(async () => {
    await installed.start('das down').ended;
    await Promise.all([collector.close(), machines.remove()]);
  });

  it('contains no path of the build, no script, and the licences of code and fonts', async () => {
    expect(
      await installed.start(`grep -rlF -e '${repository}/' -e /das-package- '${installed.folder}'`).ended,
    ).toMatchObject({ code: 1, stdout: '' });
    expect(JSON.parse(await readFile(join(installed.folder, 'package.json'), 'utf8'))).not.toHaveProperty('scripts');
    const licences = await installed.run(
      `cd '${installed.folder}' && grep -h '^## ' dist/LICENSES.md apps/dashboard/dist/LICENSES.md`,
    );
    for (const name of ['@nestjs/core', '@grpc/grpc-js', 'react', 'inter']) expect(licences).toContain(`## ${name}`);
  });

  it('prints the line that installs its Python client, which then starts a cluster', async () => {
    const { stdout } = await installed.start('das doctor').ended;
    const [line] = /python3 -m pip install .*\.whl$/m.exec(stdout) ?? [];
    const program = 'import das_node; print(das_node.Cluster().submit(pow, 2, 5).result())';
    const lines = [
      '/usr/bin/python3 -m venv client && . client/bin/activate',
      `${line} --quiet --no-index`,
      `export DAS_HOME=~/client-home && python3 -c '${program}'`,
    ];
    expect(await installed.run(`${lines.join(' && ')}; das down >&2`)).toBe('32\n');
  });

  it('names its documentation, and rejects an old Node.js', async () => {
    const [, docs] = /These pages are in (.*)/.exec(await installed.run('das --help')) ?? [];
    expect(await installed.run(`cat '${docs}/reference/settings.md'`)).toContain('DAS_SLOTS');
    expect(await installed.run(`cat '${docs}/reference/rest.md'`)).toContain('### GET /v1/jobs');
    const { code, stderr } = await installed.start('DAS_NODE_OPTIONS="-r ./old-node.cjs" das --help').ended;
    expect({ code, stderr }).toEqual({
      code: 1,
      stderr: expect.stringMatching(/needs Node.js 26 or newer, but .* is 18.20.4/),
    });
  });

  it('has no decision records, and no links to them', async () => {
    const search = installed.start(
      `cd '${installed.folder}' && ! test -e docs/adr && ! grep -rE '\\]\\([^):]*adr/' docs *.md`,
    );
    expect(await search.ended).toMatchObject({ code: 0, stdout: '' });
  });

  it('keeps a code cache in the installation', async () => {
    expect(await installed.run(`ls '${installed.folder}/dist/code-cache'`)).toContain('cache.');
  });

  it('runs a job without a cluster, and starts the gRPC server and the exporters', async () => {
    await installed.run(createCertificate);
    const results = await installed.run('das run square.py --range 0:3', {
      ...patientDetectors,
      DAS_GRPC_PORT: String(await findFreePorts(1)),
      DAS_TLS_CERT: 'node.crt',
      DAS_TLS_KEY: 'node.key',
      DAS_TLS_CA: 'node.crt',
      OTEL_EXPORTER_OTLP_ENDPOINT: collector.url,
      OTEL_EXPORTER_OTLP_PROTOCOL: 'http/json',
      OTEL_BSP_SCHEDULE_DELAY: '100',
    });
    expect(results).toBe('0\n1\n4\n');
    await until(
      'the collector has spans and logs',
      async () => collector.spans.length > 0 && collector.logs.join().includes('gRPC server started'),
    );
  });

  it('runs TypeScript and commands', async () => {
    expect(await installed.run('das run double.ts --range 0:3')).toBe('0\n2\n4\n');
    expect(await installed.run('das run --range 0:2 --command "echo item {}"')).toBe('item 0\nitem 1\n');
  });

  it('uses the Python of the user, hides the home from scripts, and reads a file of variables', async () => {
    await writeFiles(installed.home, { 'job.env': `FILE=${installed.home}/square.py\n` });
    const version = await installed.run('"${DAS_PYTHON:-python3}" -c "import sys; print(sys.hexversion)"');
    expect(await installed.run('das run --sandbox peek.py --range 0:1 --env @job.env')).toBe(
      `[false,${version.trim()}]\n`,
    );
  });

  it('serves the page', async () => {
    const rest = await connect();
    const [, script] = /src="\.(\/[^"]+\.js)"/.exec(await (await rest.raw('/')).text()) ?? [];
    expect((await rest.raw(script!)).headers.get('content-type')).toContain('javascript');
  });

  it('reads an archive that is large enough for a thread', async () => {
    const rest = await connect();
    const form = new FormData();
    form.set('spec', JSON.stringify({ input: { range: [0, 3] } }));
    form.set(
      'code',
      new Blob([zipSync({ 'main.py': strToU8(files['square.py']), noise: randomBytes(50_000) })]),
      'code.zip',
    );
    const { id } = await rest.call(api.submitJob, {}, { upload: form });
    await waitForEnd(rest, id);
    expect(await rest.results(id)).toBe('0\n1\n4\n');
  });

  it('continues after a hangup if nohup started it', async () => {
    using gate = new Gate();
    await writeFiles(installed.home, { 'wait.py': gate.createJob().code.text });
    const { child, stderr, ended } = installed.start(`exec nohup das run wait.py --range 0:1 --read ${gate.folder}`);
    await until('the job is submitted', async () => stderr().includes('job '));
    child.kill('SIGHUP');
    gate.open();
    expect(await ended).toMatchObject({ code: 0, stdout: '0\n' });
  });

  it('can load every part that it loads lazily', async () => {
    expect(await installed.run(`node import-chunks.cjs '${installed.folder}/dist/'`)).toContain('S3Client');
  });

  it('runs a job on a second machine', async () => {
    const { first, second, firstAddress, secondAddress } = machines;
    await installed.run('das down');
    const up = machines.on(first, ['up', '--nodes', '1', '--bind', firstAddress]);
    const [, invitation = '', url = ''] = await up.printed(/echo (\S+) \| das join (\S+) -/);
    await machines.on(second, ['join', url, invitation, '--name', 'far', '--bind', secondAddress]).printed(/ready/);
    const run = machines.on(first, ['exec', '--node', 'far', '--', 'printenv', 'DAS_NODE']);
    await run.printed(/^far$/m);
    expect(await run.ended).toBe(0);
  });
});
