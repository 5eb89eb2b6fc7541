import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { identify, isAlive, signalProcess } from './process-identity.js';

describe('the identity of a process', () => {
  it('is valid only while the process is running', async () => {
    const child = spawn('sleep', ['60']);
    try {
      const identity = await identify(child.pid ?? 0);
      expect(identity).toEqual({ pid: child.pid, started: expect.stringMatching(/^\d+$/) });
      expect(await isAlive(identity!)).toBe(true);
      signalProcess(child.pid ?? 0, 'SIGKILL');
      await once(child, 'exit');
      expect(await isAlive(identity!)).toBe(false);
    } finally {
      child.kill('SIGKILL');
    }
  });

  it('differs from the identity of a later process with the same process ID', async () => {
    const self = await identify(process.pid);
    expect(await isAlive({ ...self!, started: '1' })).toBe(false);
  });

  it('is undefined for an invalid process ID', async () => {
    expect(await identify(0)).toBeUndefined();
    expect(await identify(-1)).toBeUndefined();
    expect(await identify(2 ** 30)).toBeUndefined();
  });

  it('is not needed for signalProcess, which ignores processes that have exited', () =>
    expect(() => signalProcess(2 ** 22 + 12_345, 'SIGTERM')).not.toThrow());
});
