import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:net';
import { homedir, tmpdir } from 'node:os';
import { join } from 'node:path';
import process from 'node:process';
import { createId } from '@das/platform';
import { createPythonJob, runPython } from '../runtime-parts.js';
import { createIpcObjects } from './ipc-objects.js';
import { type LaunchMode, type WorkerBench, workerBench } from '../worker-bench.js';
import { type Way, escapeScript, escapeWays } from './scripts.js';

/** For each way to leave the sandbox: the result, and the result of the next job that uses the same pool. */
export type Escapes = Readonly<Record<Way, { readonly gave: unknown; readonly next: unknown }>>;

/** Creates servers, sockets and files. A worker can reach them only if it is not restricted. */
async function createTargets(
  name: string,
): Promise<{ readonly params: Record<string, unknown>; readonly close: () => Promise<void> }> {
  const folder = await mkdtemp(join(tmpdir(), 'das-victim-'));
  await chmod(folder, 0o755);
  await writeFile(join(folder, 'file'), 'this file is world-readable');
  const abstract = `das-victim-${name}`;
  const servers = [{ port: 0, host: '127.0.0.1' }, { path: join(folder, 'socket') }, { path: `\0${abstract}` }].map(
    (at) => createServer((socket) => socket.destroy()).listen(at),
  );
  await Promise.all(servers.map((server) => once(server, 'listening')));
  await chmod(join(folder, 'socket'), 0o777);
  const port = (servers[0]?.address() as { port: number }).port;
  const udp = createSocket('udp4').bind(port, '127.0.0.1');
  await once(udp, 'listening');
  const ipc = await createIpcObjects();
  const params = {
    abstract,
    objects: ipc.ids,
    port,
    file: join(folder, 'file'),
    socket: join(folder, 'socket'),
    home: homedir(),
    pid: process.pid,
  };
  const close = async (): Promise<void> => {
    udp.close();
    for (const server of servers) server.close();
    await ipc.remove();
    await rm(folder, { recursive: true, force: true });
  };
  return { params, close };
}

/** Tries each way to leave the sandbox, in workers of one pool. `gpus`: 1 gives the workers a device that stands for a GPU. */
export async function tryEscapes(how: LaunchMode, gpus = 0, ways: readonly Way[] = escapeWays): Promise<Escapes> {
  const bench = await workerBench({
    slots: 2,
    how,
    gpus: [{ id: '0', device: '/dev/tty', folders: [] }],
    limits: { memoryBytes: 512 * 1024 * 1024, fileBytes: 8 * 1024 * 1024, processes: 256 },
  });
  const { params, close } = await createTargets(createId());
  const found: Array<[Way, { gave: unknown; next: unknown }]> = [];
  try {
    await startNeighbour(bench);
    for (const way of ways) {
      const gave = await runScript(bench, gpus, escapeScript(way), { ...params, scratch: bench.folder });
      found.push([way, { gave, next: await runScript(bench, 0, 'def map(item): return "well"\n', {}) }]);
    }
  } finally {
    await close();
    await bench.close();
  }
  return Object.fromEntries(found) as unknown as Escapes;
}

/** Starts another job that has a variable, and a child process with it in /proc. It runs until the bench is closed. */
async function startNeighbour(bench: WorkerBench): Promise<void> {
  const { runtime } = await bench.pool.acquire({ job: createId(), generation: 1 });
  const text =
    'import os, subprocess\nos.environ["OF_ANOTHER_JOB"]\nsubprocess.Popen(["sleep", "1000"])\ndef map(item): pass\n';
  const failure = await runtime.load({ ...createPythonJob(text), env: { OF_ANOTHER_JOB: 'secret' } });
  if (failure !== undefined) throw new Error(failure.message);
}

/** Returns the result of the script for item 0, in a new worker. */
async function runScript(
  bench: WorkerBench,
  gpus: number,
  text: string,
  params: Record<string, unknown>,
): Promise<unknown> {
  const worker = await bench.pool.acquire({ job: createId(), generation: 1, gpus });
  const result = await runPython(worker.runtime, text, params);
  worker.kill();
  await worker.gone;
  return result;
}
