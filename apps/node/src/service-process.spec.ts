import { EventEmitter, once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SystemClock } from '@das/platform';
import { until } from '@das/testing';
import { ServiceProcess } from './service-process.js';

/** A fake service: reports its address, and writes one line to the file STARTS at each start. */
const program = `
import { appendFileSync } from 'node:fs';
process.on('disconnect', () => process.exit(1));
process.on('SIGTERM', () => process.exit(0));
const { FAKE, STARTS, DAS_REST_PORT, DAS_NODE_PROCESSES } = process.env;
appendFileSync(STARTS, [process.pid, DAS_REST_PORT, process.argv[3], DAS_NODE_PROCESSES].join(' ') + '\\n');
if (FAKE === 'fails') process.send({ kind: 'failed', message: 'executor could not start: no python' }, () => process.exit(1));
else if (FAKE === 'dies') process.exit(7);
else process.send({ kind: 'started', rest: 'http://127.0.0.1:4567' });
setInterval(() => {}, 1000);
`;

describe('a service process', () => {
  let folder: string;
  let services: ServiceProcess[];
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'das-service-'));
    services = [];
    writeFileSync(join(folder, 'main.mjs'), program);
  });
  afterEach(async () => {
    await Promise.all(services.map((service) => service.stop()));
    rmSync(folder, { recursive: true, force: true });
  });

  const pidFile = () => join(folder, 'pids', 'node-1-executor.pid');
  const starts = () => readFileSync(join(folder, 'starts'), 'utf8').trim().split('\n');
  const createService = (note: (message: string) => void = () => undefined, fake = ''): ServiceProcess => {
    const service = new ServiceProcess({
      name: 'executor',
      program: join(folder, 'main.mjs'),
      env: { PATH: process.env['PATH'], STARTS: join(folder, 'starts'), FAKE: fake, DAS_REST_PORT: '0' },
      pidFile: pidFile(),
      clock: new SystemClock(),
      note,
    });
    services.push(service);
    return service;
  };

  it('runs only its service, and writes a PID file', async () => {
    const service = createService();
    await service.start();
    const pid = readFileSync(pidFile(), 'utf8').trim();
    expect(starts()).toEqual([`${pid} 0 executor single`]);
    expect(service.rest).toBe('http://127.0.0.1:4567');
  });

  it('stops without an error if its PID file cannot be deleted, so that the next services stop too', async () => {
    mkdirSync(pidFile(), { recursive: true });
    await expect(createService().stop()).resolves.toBeUndefined();
  });

  it('deletes the PID file when it stops', async () => {
    const service = createService();
    await service.start();
    const pid = Number(readFileSync(pidFile(), 'utf8'));
    await service.stop();
    expect(() => process.kill(pid, 0)).toThrow();
    expect(existsSync(pidFile())).toBe(false);
  });

  it('deletes the PID file if it stops while it waits for a restart', async () => {
    const crashed = new EventEmitter();
    const service = createService((message) => crashed.emit('note', message));
    await service.start();
    const noted = once(crashed, 'note');
    process.kill(Number(readFileSync(pidFile(), 'utf8')), 'SIGKILL');
    await noted;
    await service.stop();
    expect(starts()).toHaveLength(1);
    expect(existsSync(pidFile())).toBe(false);
  });

  it('restarts on the same port after a crash', async () => {
    const notes: string[] = [];
    const service = createService((message) => notes.push(message));
    await service.start();
    const first = Number(readFileSync(pidFile(), 'utf8'));
    process.kill(first, 'SIGKILL');
    await until(() => starts().length >= 2);
    expect(starts()).toEqual([`${first} 0 executor single`, expect.stringMatching(/^\d+ 4567 executor single$/)]);
    expect(notes).toEqual(['executor exited unexpectedly; restarting it in 250 ms']);
  });

  it.each([
    ['fails', /executor could not start: no python/],
    ['dies', /executor: the process exited \(7\)/],
  ])('reports why it cannot start (%s)', async (fake, reason) => {
    await expect(createService(undefined, fake).start()).rejects.toThrow(reason);
  });
});
