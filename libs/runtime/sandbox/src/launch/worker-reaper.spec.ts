// @tier ci
// @needs system-python
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { FakeClock } from '@das/testing';
import { needs } from '@das/testing/run';
import { WorkerReaper, closeMs } from './worker-reaper.js';

describe('the reaper, as its executor uses it', () => {
  let folder: string;
  beforeEach(() => {
    folder = createTestFolder();
  });
  /** Creates a reaper that runs a shell script instead of the Python program. */
  const startReaper = async (text: string, clock: FakeClock, onUnbounded: (reason: readonly string[]) => void) => {
    const program = join(folder, 'program');
    await writeFile(program, `#!/bin/sh\n${text}\n`);
    await chmod(program, 0o755);
    return new WorkerReaper(program, 64_000, folder, { clock, onUnbounded });
  };
  /** Returns shell text that writes all requests to a file, and confirms each limit of the worker 7. */
  const confirmLimits = (requests: string): string =>
    `while read -r line; do echo "$line" >> ${requests}; case $line in '{"limit"'*) echo '{"limited":7}'; esac; done`;
  const cgroupLine = (cgroupLimits: readonly string[], reason: readonly string[]): string =>
    `echo '${JSON.stringify({ cgroupLimits, reason })}'`;

  it('is killed if it does not exit', async () => {
    const clock = new FakeClock();
    const { promise: ready, resolve: onReady } = Promise.withResolvers<void>();
    const reaper = await startReaper(`${cgroupLine([], ['it does not exit'])}; exec sleep 300`, clock, () => onReady());
    await ready;
    const closed = reaper.close();
    clock.advance(closeMs);
    await closed;
    expect(() => process.kill(reaper.pid ?? 0, 0)).toThrow('ESRCH');
  });

  it('cancels the timeout after its exit', async () => {
    const clock = new FakeClock();
    const reaper = await startReaper('cat > /dev/null', clock, () => undefined);
    await reaper.close();
    expect(clock.pending).toBe(0);
  });

  it('reports which resources are no longer limited, and the reason', async () => {
    const { promise: reasons, resolve: onReason } = Promise.withResolvers<readonly string[]>();
    const lines = [cgroupLine(['memory', 'processes'], []), cgroupLine(['memory'], ['processes: no room'])];
    const reaper = await startReaper(`${lines.join('; ')}; cat > /dev/null`, new FakeClock(), onReason);
    expect({ reasons: await reasons, cgroupLimits: reaper.cgroupLimits }).toEqual({
      reasons: ['processes: no room'],
      cgroupLimits: ['memory'],
    });
    await reaper.close();
  });

  it('applies the limits of a worker before `limit` resolves, even if it is replaced meanwhile', async () => {
    const requests = join(folder, 'requests');
    const replace = `[ -e ${requests} ] || { read -r watch; read -r limit; : > ${requests}; exit 1; }`;
    const reaper = await startReaper(`${replace}\n${confirmLimits(requests)}`, new FakeClock(), () => undefined);
    const limits = { memoryBytes: 1, processes: 1 };
    reaper.watch({ pid: 7, uid: null, folder, mark: 'm', limits: { memoryBytes: 2, processes: 2 } });
    await reaper.limit(7, limits);
    // These limits already apply, so this call sends no request.
    await reaper.limit(7, limits);
    const applied = await readFile(requests, 'utf8').catch(() => '');
    await reaper.close();
    expect(applied.match(/(?<=^\{")\w+/gm)).toEqual(['watch', 'limit']);
  });

  it('applies the limits of a running worker again after it was replaced, before `limit` resolves', async () => {
    const requests = join(folder, 'requests');
    const dies = `[ -e ${requests} ] || { read -r watch; : > ${requests}; exit 1; }`;
    const { promise: replaced, resolve: onReplaced } = Promise.withResolvers<void>();
    const text = `${dies}\n${cgroupLine([], ['this is the second reaper'])}\n${confirmLimits(requests)}`;
    const reaper = await startReaper(text, new FakeClock(), () => onReplaced());
    const limits = { memoryBytes: 1, processes: 1 };
    reaper.watch({ pid: 7, uid: null, folder, mark: 'm', limits });
    await replaced;
    await reaper.limit(7, limits);
    const applied = await readFile(requests, 'utf8');
    await reaper.close();
    expect(applied.match(/(?<=^\{")\w+/gm)).toEqual(['watch', 'limit']);
  });

  it('spares the worker of another node that got the same user ID while the reaper was replaced (needs root)', async () => {
    needs('python', 'root');
    const options = { clock: new FakeClock(), onUnbounded: () => undefined };
    const start = () => new WorkerReaper('/usr/bin/python3', 64_000, createTestFolder(), options);
    const other = start();
    const replaced = start();
    const uid = (await other.claim())!;
    const startWorker = () => spawn('sleep', ['300'], { uid, gid: uid, detached: true, cwd: '/' });
    const foreign = startWorker();
    const own = startWorker();
    const exits = Promise.all([once(foreign, 'exit'), once(own, 'exit')]);
    const limits = { memoryBytes: 2 ** 30, processes: 10 };
    replaced.watch({ pid: own.pid!, uid, folder: join(folder, 'w-own'), mark: 'm', limits });
    await replaced.close();
    foreign.kill('SIGTERM');
    await other.close();
    expect((await exits).map(([, signal]) => signal as string)).toEqual(['SIGTERM', 'SIGKILL']);
  });
});
