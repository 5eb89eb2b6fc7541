// @tier release
import { execFileSync, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, rmdirSync, writeFileSync } from 'node:fs';
import { type AddressInfo, type Socket, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { getTokenFile, readState } from '@das/cluster-home';
import { needs, needsAbility } from '@das/testing/run';
import { dasProgram, needsCluster, patientDetectors, script, until, waitForEnd, userHome } from '../support/harness.js';
import { Rest } from '../support/rest.js';

const ownGroup = /^\d+:memory:(.*)$/m.exec(
  process.platform === 'linux' ? readFileSync('/proc/self/cgroup', 'utf8') : '',
);
const parentGroup = `/sys/fs/cgroup/memory${ownGroup?.[1] ?? '/missing'}`;

needsCluster();
needs('mount');
needsAbility('a writable cgroup v1', spawnSync('test', ['-w', parentGroup]).status === 0);
needsAbility('a loop device with ext4', existsSync('/dev/loop-control') && spawnSync('mkfs.ext4', ['-V']).status === 0);

const grow = 'kept = []\n    while True: kept.append(b"x" * 2**24)';
/** The resource that a script exhausts, the body of its function, and the message about its item. */
const greedy = [
  ['memory', grow, /memory/],
  ['memory in eight processes', `for _ in range(3): os.fork()\n    ${grow}`, /memory/],
  ['shared memory', 'shared = mmap.mmap(-1, 2**32)\n    while True: shared.write(bytes(2**20))', /memory/],
  ['disk space', 'for n in range(10**6): open(str(n), "wb").write(bytes(2**20))', /disk/],
] as const;

describe('a cluster with 1 GB of memory and a small disk (needs root and cgroups v1)', () => {
  let folder: string;
  let group: string;
  let home: string;
  let rest: Rest;
  const runDas = (...words: string[]): Buffer =>
    execFileSync(
      'sh',
      ['-c', 'echo $$ > "$0/cgroup.procs" && exec "$@"', group, process.execPath, dasProgram, ...words],
      {
        env: { ...process.env, ...userHome, ...patientDetectors, DAS_HOME: home, DAS_SLOTS: '2' },
        stdio: 'pipe',
      },
    );
  const readNodeProcess = async (): Promise<unknown> => (await readState(home))!.nodes[0]!.process;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'das-small-'));
    chmodSync(folder, 0o755);
    group = join(parentGroup, basename(folder));
    home = join(folder, 'disk', 'home');
    mkdirSync(group);
    writeFileSync(join(group, 'memory.limit_in_bytes'), '1G');
    // A tmpfs would count as memory.
    execFileSync('sh', ['-c', 'mkdir disk && mkfs.ext4 -q -m 0 image 600M && mount -o loop image disk'], {
      cwd: folder,
    });
    runDas('up', '--detach');
    rest = new Rest((await readState(home))!.nodes[0]!.rest!, readFileSync(getTokenFile(home), 'utf8').trim());
  });
  afterAll(async () => {
    try {
      runDas('down');
    } finally {
      spawnSync('umount', ['--lazy', join(folder, 'disk')]);
      rmSync(folder, { recursive: true });
    }
    await until('the control group is empty', async () => readFileSync(join(group, 'cgroup.procs'), 'utf8') === '');
    rmdirSync(group);
  });

  /** Starts a job whose only item runs until the returned function is called. The function resolves with the ended job. */
  async function startBystander(): Promise<() => Promise<unknown>> {
    const server = createServer().listen(0, '127.0.0.1');
    await once(server, 'listening');
    const connected = once(server, 'connection') as Promise<[Socket]>;
    const code = script('import socket\ndef map(port): socket.create_connection(("127.0.0.1", port)).recv(1)\n');
    const input = { items: [(server.address() as AddressInfo).port] };
    const { id } = await rest.submit({ code, input, network: true, retries: 0 });
    const [socket] = await connected;
    server.close();
    return () => (socket.destroy(), waitForEnd(rest, id));
  }

  it.each(greedy)(
    'stops a script that takes all %s; the node and another job continue',
    async (_what, body, message) => {
      const before = await readNodeProcess();
      const endBystander = await startBystander();
      const code = script(`import mmap, os\ndef map(item):\n    ${body}\n`);
      const { id } = await rest.submit({ code, input: { items: [1] }, retries: 0 });
      const ended = await waitForEnd(rest, id);
      expect(await endBystander()).toMatchObject({ state: 'succeeded' });
      expect(ended).toMatchObject({ state: 'failed', failure: { message: expect.stringMatching(message) } });
      expect(await readNodeProcess()).toEqual(before);
      await until('the node is ready', async () => (await rest.raw('/health/ready')).ok);
    },
  );
});
