// @tier ci
// @needs system-python
import { once } from 'node:events';
import { symlinkSync, writeFileSync } from 'node:fs';
import { type AddressInfo, type ListenOptions, type Server, createServer } from 'node:net';
import { join } from 'node:path';
import { until } from '@das/testing';
import { needs } from '@das/testing/run';
import { type NodeKind, MountBench, python } from './testing/mount-bench.js';
import { hidesSockets } from './probe-mount.js';

let bench: MountBench;
const servers: Server[] = [];

afterEach(async () => {
  await bench?.close();
  for (const server of servers.splice(0)) server.close();
});

/** Starts a service of the machine, which is both that of the submitter and that of the node. Returns its port. */
async function listen(options: ListenOptions): Promise<number> {
  const server = createServer((socket) => socket.destroy()).listen(options);
  servers.push(server);
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}

/** Runs each text in Python. Returns the name of its error, or `ok`. */
async function runPython(...texts: string[]): Promise<string[]> {
  const program = `import errno, os
from socket import *
for text in ${JSON.stringify(texts)}:
    try: exec(text); print('ok')
    except OSError as error: print(errno.errorcode[error.errno])`;
  writeFileSync(join(bench.project, 'try.py'), program);
  return (await (await bench.startShell()).run(`${python} -I -S try.py`)).split('\n');
}

/** The fallbacks arrive on another socket than the output. */
async function waitForDetails(count: number): Promise<(string | undefined)[]> {
  await until(() => bench.source.fallbacks.length >= count);
  return bench.source.fallbacks.map(({ detail }) => detail);
}

describe.each<NodeKind>(['root', 'ordinary'])('an item on a node of the user %s', (kind) => {
  beforeEach(() => {
    needs('fuse', 'mount', 'python');
    bench = new MountBench(kind);
  });

  it('is refused if it reaches for a local port, in any spelling', async () => {
    const port = await listen({ host: '127.0.0.1', port: 0 });
    const texts = [
      ...['127.0.0.1', '127.0.1.1', '0.0.0.0'].map((host) => `socket().connect(('${host}', ${port}))`),
      ...['::1', '::', '::ffff:127.0.0.1'].map((host) => `socket(AF_INET6).connect(('${host}', ${port}))`),
      `socket(type=SOCK_DGRAM).sendto(b'x', ('127.0.0.1', ${port}))`,
      `socket(type=SOCK_DGRAM).sendmsg([b'x'], [], 0, ('127.0.0.1', ${port}))`,
      `s = create_server(('127.0.0.2', ${port})); socket().connect(('127.0.0.1', ${port}))`,
    ];
    expect(await runPython(...texts, `socket().connect(('127.0.0.1', 1))`)).toEqual(Array(10).fill('EACCES'));
    expect(await waitForDetails(10)).toEqual(
      [...texts.map(() => port), 1].map((one) => `connects to localhost:${one}`),
    );
  });

  it.each([
    ['database', /socket/],
    ['link', /socket/],
    ['\\0abstract', /^connects to the socket @abstract$/],
  ])('is refused if it reaches for the Unix socket %s', async (name, detail) => {
    const path = join(bench.project, 'database');
    await listen({ path });
    symlinkSync(path, join(bench.project, 'link'));
    expect(await runPython(`socket(AF_UNIX).connect('${name}')`)).toEqual(['EACCES']);
    expect([...new Set(await waitForDetails(1))]).toEqual([expect.stringMatching(detail)]);
  });

  it('reaches its own servers, the resolver and other machines', async () => {
    const useOwn = (family: string, address: string) =>
      `s = socket(${family}); s.bind(${address}); s.listen(); socket(${family}).connect(s.getsockname())`;
    const texts = [
      useOwn('AF_INET', `('127.0.0.1', 0)`),
      useOwn('AF_INET', `('', 0)`),
      useOwn('AF_UNIX', `os.environ['TMPDIR'] + '/own'`),
      useOwn('AF_UNIX', `'\\0${bench.root}'`),
      `s = create_server(('127.0.0.1', 0)); create_connection(('localhost', s.getsockname()[1]))`,
      `s = socket(type=SOCK_DGRAM); s.bind(('', 0)); s.sendto(b'x', ('127.0.0.1', s.getsockname()[1]))`,
      `a, b = socketpair(); send_fds(a, [b'x'], [0])`,
      `getaddrinfo('localhost', None); socket(type=SOCK_DGRAM).connect(('127.0.0.53', 53))`,
      `socket(type=SOCK_DGRAM).connect_ex(('192.0.2.1', 9))`,
      `[socket(AF_UNIX).connect_ex(path) for path in ('/dev/log', '/var/run/nscd/socket', 'missing')]`,
    ];
    expect(await runPython(...texts)).toEqual(texts.map(() => 'ok'));
    expect(bench.source.fallbacks).toEqual([]);
  });

  it('is known to use the network when it reaches another machine, and not before', async () => {
    const shell = await bench.startShell();
    const connect = (address: string) =>
      shell.run(`${python} -I -S -c "from socket import *; socket(type=SOCK_DGRAM).connect_ex((${address}))"`);
    await connect(`'192.0.2.1', 53`);
    expect(shell.mount.hasUsedNetwork).toBe(false);
    await connect(`'192.0.2.1', 9`);
    expect(shell.mount.hasUsedNetwork).toBe(true);
    await shell.mount.beginPart();
    expect(shell.mount.hasUsedNetwork).toBe(false);
    await connect(`'192.0.2.1', 9`);
    expect(shell.mount.hasUsedNetwork).toBe(true);
  });

  it('counts as using the network in a later part while a connection is open', async () => {
    const shell = await bench.startShell();
    const hold = `s = socket(type=SOCK_DGRAM); s.connect_ex(('192.0.2.1', 9)); os.fork() or time.sleep(600)`;
    await shell.run(`${python} -I -S -c "import os, time; from socket import *; ${hold}" >/dev/null 2>&1`);
    await shell.mount.beginPart();
    expect(shell.mount.hasUsedNetwork).toBe(true);
  });

  it('cannot reach an abstract socket of the machine by changing the address after the check', async () => {
    // Some versions of Node.js pad a shorter name.
    const names = ['a', 'b'].map((letter) => `${letter}${bench.root}`.padEnd(107, '.').slice(0, 107));
    const [own, foreign] = names.map((name) => `\\1\\0\\0${name}`);
    let connections = 0;
    await listen({ path: `\0${names[1]}` });
    servers[0]!.on('connection', () => (connections += 1));
    const race = `import ctypes, mmap
libc, address, size = ctypes.CDLL(None), mmap.mmap(-1, 128), len(b'${own}')
s = socket(AF_UNIX); s.bind(b'${own}'[2:]); s.listen(999)
child = os.fork()
while child == 0: address[:size] = b'${own}'; address[:size] = b'${foreign}'
for _ in range(500):
    with socket(AF_UNIX) as c: libc.connect(c.fileno(), (ctypes.c_char * size).from_buffer(address), size)
os.kill(child, 9)`;
    expect(await runPython(race)).toEqual(['ok']);
    if (await hidesSockets(python)) expect(connections).toBe(0);
  });
});
