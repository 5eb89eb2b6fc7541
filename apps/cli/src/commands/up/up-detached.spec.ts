import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { identifyMachine } from '@das/cluster-home';
import { toDurationMs } from '@das/kernel';
import { SystemClock } from '@das/platform/basics';
import { createTestFolder } from '@das/testing/folder';
import { type StartOutcome, waitForStart } from './up-detached.js';

/** A clock that jumps forward by `aheadMs` after its first use. */
class JumpingClock extends SystemClock {
  #reads = 0;
  constructor(private readonly aheadMs: number) {
    super();
  }
  override monotonic() {
    return toDurationMs(super.monotonic() + (this.#reads++ === 0 ? 0 : this.aheadMs));
  }
}

describe('a start in the background', () => {
  let home: string;
  let child: ChildProcess;
  let messages: string[];
  let interrupt: (() => void) | undefined;
  beforeEach(async () => {
    home = createTestFolder();
    messages = [];
    const script = "process.on('SIGTERM', () => process.exit(0)); setInterval(() => 0, 1000); console.log('up')";
    child = spawn(process.execPath, ['-e', script], { stdio: ['ignore', 'pipe', 'inherit'] });
    if (child.stdout) await once(child.stdout, 'data');
  });
  afterEach(() => {
    child.kill('SIGKILL');
  });

  const start = (aheadMs = 0): Promise<StartOutcome> => {
    const onInterrupt = (listener: () => void) => {
      interrupt = listener;
      return () => (interrupt = undefined);
    };
    const say = (line: string) => void messages.push(line);
    return waitForStart(child, home, { io: { onInterrupt }, say, note: say, clock: new JumpingClock(aheadMs) });
  };

  it('is stopped by an interrupt', async () => {
    const outcome = start();
    interrupt?.();
    expect({ outcome: await outcome, exitCode: child.exitCode, messages, interrupt }).toEqual({
      outcome: 'interrupted',
      exitCode: 0,
      messages: ['stopping …'],
      interrupt: undefined,
    });
  });

  it.each([
    [130, 'interrupted'],
    [1, 'exited'],
  ])('that exits with %i counts as %s', async (code, outcome) => {
    child.kill('SIGKILL');
    child = spawn(process.execPath, ['-e', `process.exit(${code})`]);
    expect(await start()).toEqual(outcome);
    expect(messages).toEqual([]);
  });

  it('is stopped after a timeout', async () => {
    expect(await start(660_000)).toBe('late');
    expect(child.exitCode).toBe(0);
    expect(messages).toEqual(['stopping …']);
  });

  it('continues to run when the cluster is ready', async () => {
    const supervisor = { pid: child.pid, started: '' };
    const state = { version: 1, state: 'ready', supervisor, tokenFile: join(home, 'token'), nodes: [] };
    writeFileSync(join(home, 'cluster.json'), JSON.stringify({ ...state, machine: identifyMachine() }));
    expect(await start()).toBe('ready');
    expect(child.exitCode).toBe(null);
    expect(messages).toEqual([]);
  });
});
