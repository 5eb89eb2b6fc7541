import { SystemClock, findNextDue } from './clock.js';
import { createId } from './ids.js';
import { createLogger } from './logging.js';
import { NestLogger } from './service/nest-logger.js';
import { WarningPublisher } from './service/warning-publisher.js';
import { FakeClock } from '@das/testing';
import type { NodeId } from '@das/kernel';

describe('SystemClock', () => {
  const clock = new SystemClock();

  it('fires a timer once, and not too early', async () => {
    const start = clock.monotonic();
    await new Promise<void>((resolve) => clock.callAfter(20, resolve));
    expect(clock.monotonic() - start).toBeGreaterThanOrEqual(20);
  });

  it('does not fire a cancelled timer', async () => {
    let fired = false;
    clock.callAfter(1, () => (fired = true))();
    await new Promise<void>((resolve) => clock.callAfter(5, resolve));
    expect(fired).toBe(false);
  });

  it('repeats until it is cancelled', async () => {
    const start = clock.monotonic();
    const at: number[] = [];
    await new Promise<void>((resolve) => {
      const cancel = clock.callEvery(5, () => {
        at.push(clock.monotonic() - start);
        if (at.length < 3) return;
        cancel();
        resolve();
      });
    });
    expect(at).toHaveLength(3);
    expect(at[2]).toBeGreaterThanOrEqual(15);
  });

  it.each([250, 500, 1_000, 5_000])('moves a timer of %d ms to common times, and never delays it', (every) => {
    let due = 1_234;
    for (let ticks = 0; ticks < 12; ticks += 1) {
      const now = due + 2;
      due = findNextDue(now, every);
      expect(due - now).toBeGreaterThanOrEqual(0.9 * every);
      expect(due - now).toBeLessThanOrEqual(every);
    }
    expect(due % Math.min(every, 1_000)).toBe(0);
  });

  it.each([100, 750, 1_500])('keeps the interval of %d ms', (every) => {
    expect(findNextDue(1_234, every)).toBe(1_234 + every);
  });

  it('accepts times longer than the maximum of setTimeout', () => {
    const cancel = clock.callAfter(2 ** 40, () => undefined);
    cancel();
    const before = Date.now();
    const now = clock.now();
    const after = Date.now();
    expect(now).toBeGreaterThanOrEqual(before);
    expect(now).toBeLessThanOrEqual(after);
  });
});

describe('createId', () => {
  it('returns 22 characters that are valid in a subject token, and never the same ID again', () => {
    const ids = Array.from({ length: 2_000 }, createId);
    expect(new Set(ids).size).toBe(ids.length);
    for (const id of ids) expect(id).toMatch(/^[A-Za-z0-9_-]{22}$/);
  });
});

/** Creates a logger that stores its lines for the test. */
function createTestLogger(level: 'debug' | 'info' = 'info') {
  const lines: Record<string, unknown>[] = [];
  const warnings: string[] = [];
  const log = createLogger({
    node: 'n1',
    service: 'executor',
    level,
    destination: { write: (line) => void lines.push(JSON.parse(line) as Record<string, unknown>) },
    onWarning: (severity, message) => warnings.push(`${severity} ${message}`),
  });
  return { log, lines, warnings };
}

describe('createLogger', () => {
  it('writes JSON lines with node, service, level, UTC time, fields and message', () => {
    const { log, lines } = createTestLogger();
    log.info({ job: 'j1', part: 'map:0-1' }, 'done');
    expect(lines).toEqual([
      {
        level: 'info',
        time: expect.stringMatching(/^\d{4}-\d\d-\d\dT.*Z$/) as string,
        node: 'n1',
        service: 'executor',
        job: 'j1',
        part: 'map:0-1',
        message: 'done',
      },
    ]);
  });

  it('skips lines below its level, and reports warnings and errors', () => {
    const { log, lines, warnings } = createTestLogger();
    log.debug({}, 'd');
    log.warn({}, 'w');
    log.error({ err: new TypeError('oops') }, 'e');
    expect(lines.map(({ message }) => message)).toEqual(['w', 'e']);
    expect(lines[1]?.['err']).toMatchObject({ type: 'TypeError', message: 'oops' });
    expect(warnings).toEqual(['warn w', 'error e']);
  });
});

describe('NestLogger', () => {
  it('writes start messages of Nest at level debug, and its errors with context and stack', () => {
    const { log, lines } = createTestLogger('debug');
    const nest = new NestLogger(log);
    nest.log('Mapped {/v1/jobs, POST} route', 'RouterExplorer');
    nest.error('failed', 'Error: x\n    at y (z.js:1:1)', 'ExceptionsHandler');
    nest.warn({ odd: true });
    expect(lines).toMatchObject([
      { level: 'debug', context: 'RouterExplorer' },
      {
        level: 'error',
        message: 'failed',
        context: 'ExceptionsHandler',
        stack: expect.stringContaining('at y') as string,
      },
      { level: 'warn', message: '{"odd":true}' },
    ]);
  });
});

describe('WarningPublisher', () => {
  it('publishes nothing before it is open, and then at most ten messages per second', () => {
    const clock = new FakeClock();
    const publisher = new WarningPublisher({ node: 'a' as NodeId, service: 'executor' }, clock);
    const published: string[] = [];
    publisher.pass('warn', 'early');
    publisher.bus = {
      publish: (_topic: unknown, { message }: { message: string }) => published.push(message),
    } as never;
    for (let n = 0; n < 20; n += 1) publisher.pass('warn', `w${n}`);
    expect(published).toEqual(Array.from({ length: 10 }, (_, n) => `w${n}`));
    clock.advance(1_000);
    publisher.pass('error', 'x'.repeat(5_000));
    expect(published.at(-1)).toHaveLength(4_000);
  });
});
