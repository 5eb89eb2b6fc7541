// @tier release
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { startProcess } from '../support/command-line.js';
import { clusterForTests, repository, until } from '../support/harness.js';
import { requestOverBus } from '../support/bus-requests.js';
import { parseMessages, python, runLine } from './clients.js';
import { GrpcGuide } from './guide.js';

needs('grpcurl', 'python-grpc');

type Worker = { id: string; name: string; registered: boolean };
type Job = { id: string; done: boolean };
type Output = { offset: string; stderr: boolean; data: string };

const reader = join(__dirname, 'reader.py');

/** Signs the keys of the document again, with an end in the past or with another authority. */
const wrongCertificates = `
openssl req -new -key me.key -subj /CN=me | openssl x509 -req -CA ca.crt -CAkey ca.key -days -1 -out expired.crt
openssl req -new -key node.key -subj /CN=das-node | openssl x509 -req -CA ca.crt -CAkey ca.key -days -1 -out expired-node.crt
openssl req -x509 -key node.key -subj /CN=das-authority -out other-ca.crt
openssl req -x509 -key me.key -CA other-ca.crt -CAkey node.key -subj /CN=me -out foreign.crt`;

/** Prints a line, and waits until a file with the name of its argument exists. Then it prints to both streams. */
const countScript =
  'echo one; until [ -e "${0%/*}/$1" ]; do sleep 0.1; done; echo two; sleep 0.2; echo end >&2; exit 3';

describe('gRPC', () => {
  const guide = new GrpcGuide();
  const { folder } = guide;
  const shared = createTestFolder();
  beforeAll(async () => {
    expect(await runLine(folder, wrongCertificates)).toMatchObject({ code: 0 });
    await runLine(folder, `${python} -m grpc_tools.protoc -I. --python_out=. --grpc_python_out=. das.proto`);
    await writeFile(join(shared, 'count.sh'), countScript);
    await chmod(shared, 0o755);
  });
  const running = clusterForTests(() => ({
    detectors: 'real',
    env: {
      ...guide.getSettings(),
      DAS_SCRIPT_READ_PATHS: shared,
      DAS_LABELS: 'site=a',
      // Jobs get a trace ID even if no collector listens.
      OTEL_TRACES_EXPORTER: 'zipkin',
      OTEL_EXPORTER_ZIPKIN_ENDPOINT: 'http://127.0.0.1:1',
    },
    nodeEnv: (node) =>
      node === 'node-3' ? Object.fromEntries(Object.keys(guide.getSettings()).map((name) => [name, ''])) : {},
  }));

  const me = ['-cert', 'me.crt', '-key', 'me.key'];
  const toAddress = (node: number): string => `localhost:${guide.port + node - 1}`;
  const grpcurl = (...words: string[]) =>
    startProcess(['grpcurl', '-emit-defaults', '-cacert', 'ca.crt', ...words], folder, process.env);
  const open = (method: string, request: object, node = 1) =>
    grpcurl(...me, '-d', JSON.stringify(request), toAddress(node), `das.v1.${method}`);
  const callAll = async <T>(method: string, request: object, node = 1): Promise<T[]> => {
    const { stdout, stderr } = await open(method, request, node).ended;
    expect(stderr).toBe('');
    return parseMessages<T>(stdout);
  };
  const call = async <T = Job>(method: string, request: object, node = 1): Promise<T> =>
    (await callAll<T>(method, request, node))[0]!;
  const fail = async (method: string, request: object): Promise<string> => (await open(method, request).ended).stderr;
  const readText = async (id: string, offset = 0, node = 2): Promise<string> =>
    (await callAll<Output>('JobService/Stream', { id, offset }, node)).map(({ data }) => atob(data)).join('');
  const listWorkers = async () => (await call<{ workers: Worker[] }>('Scheduler/ListWorkers', {})).workers;
  const count = (gate: string) => ({ worker: 'node-3', command: 'bash', path: join(shared, 'count.sh'), args: [gate] });
  const release = (gate: string) => writeFile(join(shared, gate), '');
  /** Starts the Python client, and waits until it has received a message. */
  const startReader = async (node: number, id: string, offset = 0, ...stall: string[]) => {
    const words = [reader, toAddress(node), id, String(offset), ...stall];
    const child = spawn(python, words, { cwd: folder, stdio: ['pipe', 'pipe', 'inherit'] });
    let text = '';
    child.stdout.on('data', (chunk) => (text += String(chunk)));
    const lines = once(child, 'close').then(() => text.trimEnd().split('\n'));
    await Promise.race([once(child.stdout, 'data'), lines]);
    return { lines, resume: () => child.stdin.end() };
  };

  it('gives each job a trace', async () => {
    const { id } = await call('JobService/Start', { command: 'printenv', args: ['TRACEPARENT'] });
    expect(await readText(id)).toMatch(/^00-[0-9a-f]{32}-[0-9a-f]{16}-01\n$/);
  });

  it('lists, deregisters and registers workers', async () => {
    const workers = await until('all workers have an ID', async () => {
      const all = await listWorkers();
      return all.filter(({ id }) => id !== '').length === 3 && all;
    });
    const worker = workers[2]!;
    expect(worker).toMatchObject({ name: 'node-3', registered: true, labels: expect.arrayContaining(['site=a']) });
    const start = { worker: worker.id, command: 'printenv', args: ['DAS_NODE'] };
    expect(await call('Scheduler/DeregisterWorker', { worker: worker.id })).toEqual({ ...worker, registered: false });
    expect(await fail('JobService/Start', start)).toMatch(
      /FailedPrecondition\n.*node-3 is deregistered.*RegisterWorker/,
    );
    await until('the list shows it', async () => !(await listWorkers())[2]!.registered);
    expect(await call('Scheduler/RegisterWorker', { worker: 'node-3' }, 2)).toEqual(worker);
    expect(await readText((await call('JobService/Start', start)).id)).toBe('node-3\n');
  });

  it('starts a command once, and streams its output to live and late readers', async () => {
    const request = { ...count('live'), idempotency_key: 'a-key' };
    const { id } = await call('JobService/Start', request);
    expect(await call('JobService/Start', request, 2)).toMatchObject({ id });
    const live = open('JobService/Stream', { id });
    await until('the first line has arrived', async () => live.stdout() !== '');
    expect(await call('JobService/Query', { id })).toMatchObject({ state: 'running', done: false, exit_code: -1 });
    await release('live');
    expect(parseMessages((await live.ended).stdout)).toEqual([
      { offset: '0', stderr: false, data: btoa('one\n') },
      { offset: '4', stderr: false, data: btoa('two\n') },
      { offset: '8', stderr: true, data: btoa('end\n') },
    ]);
    const failed = { state: 'failed', done: true, exit_code: 3, error: expect.stringContaining('3') };
    expect(await call('JobService/Query', { id }, 2)).toMatchObject(failed);
    expect(await readText(id)).toBe('one\ntwo\nend\n');
    expect(await readText(id, 6)).toBe('o\nend\n');
    expect(await readText(id, 99)).toBe('');
    expect(await fail('JobService/Stop', { id })).toMatch(/FailedPrecondition\n.*can no longer be cancelled/);
  });

  it('stops a command', async () => {
    const { id } = await call('JobService/Start', { ...count('never'), worker: '' });
    const live = await startReader(2, id);
    expect(await call('JobService/Stop', { id })).toMatchObject({ state: 'cancelled', done: true });
    expect(await live.lines).toEqual(['0 4', 'OK']);
    expect(await running.node(1).view(id)).toMatchObject({ command: { signal: 'SIGTERM' } });
  });

  it.each([
    ['JobService/Start', { worker: 'node-9', command: 'true' }, /NotFound\n.*expected one of node-1, node-2, node-3/],
    ['JobService/Start', {}, /InvalidArgument\n.*the program is missing/],
    ['JobService/Stream', { id: 'j-0000000000' }, /NotFound\n.*j-0000000000/],
    ['JobService/Stream', { id: 'last', offset: '18446744073709551615' }, /InvalidArgument\n.*offset/],
    ['Scheduler/RegisterWorker', {}, /InvalidArgument\n.*worker/],
  ])('explains why it refuses %s %j', async (method, request, error) =>
    expect(await fail(method, request)).toMatch(error),
  );

  it('refuses a missing, a foreign and an expired certificate, and that of a node', async () => {
    const tryPython = async (files: string) =>
      (await runLine(folder, `CLIENT='${files}' ${python} '${reader}' ${toAddress(1)} j-0000000000 0`)).stdout.trim();
    const clients = ['me.key me.crt', '', 'me.key foreign.crt', 'me.key expired.crt', 'node.key node.crt'];
    expect(await Promise.all(clients.map(tryPython))).toEqual(['NOT_FOUND', ...Array(4).fill('UNAVAILABLE')]);
    // grpcurl repeats a refused handshake until its time limit.
    expect((await grpcurl('-connect-timeout', '1', toAddress(1), 'list').ended).stderr).toContain('Failed to dial');
  });

  it.each([
    [{ DAS_TLS_CA: '' }, /DAS_TLS_CERT: has no effect.*set DAS_TLS=on/],
    [{ DAS_TLS_CA: '', DAS_TLS_CERT: '', DAS_TLS_KEY: '' }, /DAS_GRPC_PORT: needs certificates.*--bind/],
    [{ DAS_GRPC_PORT: '' }, /DAS_TLS_CA: has no effect.*set DAS_GRPC_PORT/],
    [{ DAS_TLS_CERT: 'gone.crt' }, /DAS_TLS_CERT: gone.crt cannot be read \(ENOENT.*correct the path/],
    [{ DAS_TLS_KEY: 'me.key' }, /DAS_TLS_KEY: me.key is not the key of the certificate .*node.crt; name the key/],
    [{ DAS_TLS_CERT: 'expired-node.crt' }, /DAS_TLS_CERT: expired-node.crt expired on .*; create a new one/],
    [{ DAS_TLS_CA: 'me.crt' }, /DAS_TLS_CA: me.crt is not the certificate of an authority; name/],
    [{}, /the gRPC address 127.0.0.1:\d+ is in use; set DAS_GRPC_PORT to another port/],
  ])('explains why a node with %j does not start', async (wrong, error) => {
    const { natsUrl: DAS_NATS_URL, tokenFile: DAS_TOKEN_FILE } = running.cluster;
    const node = {
      DAS_NATS_URL,
      DAS_TOKEN_FILE,
      DAS_HOME: folder,
      DAS_NODE: 'wrong',
      DAS_NODE_SERVICES: 'job-splitter',
    };
    const program = process.env['DAS_NODE_PROGRAM'] ?? join(repository, 'apps/node/dist/main.js');
    const { code, stderr } = await startProcess([process.execPath, program], folder, {
      ...node,
      ...guide.getSettings(),
      ...wrong,
    }).ended;
    expect(stderr).toMatch(error);
    expect(code).not.toBe(0);
  });

  it('needs less than 50 MB for a stalled reader of 200 MB', async () => {
    const { id } = await call('JobService/Start', {
      worker: 'node-3',
      command: 'head',
      args: ['-c', '200000000', '/dev/zero'],
    });
    await until('the output is stored', async () => (await call('JobService/Query', { id })).done, 200_000);
    const { pid } = (await requestOverBus(running, 'job-splitter.node-2.health', {})).json<{ pid: number }>();
    // The other memory of a process consists of files, such as the program.
    const readBytes = () => 1024 * Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))![1]);
    const before = readBytes();
    const stalled = await startReader(2, id, 0, 'stall');
    // A node without backpressure would read the whole output in the time that this reader needs.
    const fast = await (await startReader(1, id)).lines;
    const grown = readBytes() - before;
    stalled.resume();
    const [offset, size] = (await stalled.lines).at(-2)!.split(' ').map(Number);
    expect(fast.at(-1)).toBe('OK');
    expect(offset! + size!).toBe(2e8);
    expect(grown).toBeLessThan(50e6);
  });

  it('continues a broken stream at another node', async () => {
    const { id } = await call('JobService/Start', count('broken'));
    const broken = await startReader(2, id);
    await running.cluster.getNode('node-2').kill('SIGKILL');
    expect(await broken.lines).toEqual(['0 4', 'UNAVAILABLE']);
    await release('broken');
    expect(await (await startReader(1, id, 4)).lines).toEqual(['4 4', '8 4', 'OK']);
  });

  it('reports whether the node is ready', async () => {
    const proto = [
      '-import-path',
      join(repository, 'node_modules/grpc-health-check/proto'),
      '-proto',
      'health/v1/health.proto',
    ];
    const hasStatus = (status: string) => async () =>
      (await grpcurl(...me, ...proto, toAddress(1), 'grpc.health.v1.Health/Check').ended).stdout.includes(
        `"${status}"`,
      );
    await until('the node serves', hasStatus('SERVING'));
    await running.cluster.nats!.kill();
    await until('the node does not serve', hasStatus('NOT_SERVING'));
  });
});
