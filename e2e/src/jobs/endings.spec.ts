// @tier release
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { clusterForTests, until } from '../support/harness.js';
import { type Holdings, findProcesses, holdings } from '../support/processes.js';

/** Argument of the background process `sleep` that scripts start. No other process of the machine has this argument. */
const mark = `86400.${process.pid}`;
const mib = 1024 * 1024;

interface Ending {
  readonly state: 'succeeded' | 'failed' | 'cancelled';
  /** A pattern that the failure message of the job must match. */
  readonly message?: RegExp;
  /**
   * The code that makes the job end in this way, in each language. Some jobs first start a background process, which the node must stop.
   */
  readonly python: string;
  readonly javascript: string;
  readonly command: string;
  readonly more?: object;
}

const background = {
  python: `__import__("subprocess").Popen(["sleep", "${mark}"], start_new_session=True)`,
  javascript: `require('node:child_process').spawn('sleep', ['${mark}'], { detached: true, stdio: 'ignore' })`,
  command: `setsid sleep ${mark} >/dev/null 2>&1 &`,
};

const endings: Readonly<Record<string, Ending>> = {
  success: { state: 'succeeded', python: 'pass', javascript: '', command: 'true' },
  exception: {
    state: 'failed',
    message: /on purpose|exit code 3/,
    python: 'raise ValueError("on purpose")',
    javascript: 'throw new Error("on purpose")',
    command: 'exit 3',
  },
  exit: {
    state: 'failed',
    message: /exit code [34]|process\.exit\(3\)/,
    python: `${background.python}; __import__("os")._exit(3)`,
    javascript: `${background.javascript}; process.exit(3)`,
    command: `${background.command} exit 4`,
  },
  killed: {
    state: 'failed',
    message: /killed by SIGKILL/,
    python: `${background.python}; __import__("os").kill(__import__("os").getpid(), 9)`,
    javascript: `${background.javascript}; process.kill(process.pid, 'SIGKILL')`,
    command: `${background.command} kill -9 $$`,
  },
  timeout: {
    state: 'failed',
    message: /no progress for 0\.3 s/,
    more: { timeoutMs: 300 },
    python: `${background.python}; __import__("time").sleep(60)`,
    javascript: `${background.javascript}; for (;;);`,
    command: `${background.command} sleep 60`,
  },
  cancel: {
    state: 'cancelled',
    python: `${background.python}; __import__("time").sleep(60)`,
    javascript: `${background.javascript}; await new Promise((done) => setTimeout(done, 60_000))`,
    command: `${background.command} sleep 60`,
  },
  memory: {
    state: 'failed',
    message: /memory|allocation/i,
    more: { limits: { memoryBytes: 128 * mib } },
    python: 'held = bytearray(400 << 20); __import__("signal").pause()',
    javascript: 'const all = []; for (;;) all.push(Buffer.alloc(16 << 20, 1))',
    command: '{ head -c 400000000 /dev/zero; while printf x; do :; done; } | tail -n 1 >/dev/null || exit 5',
  },
};

const codes = {
  python: (act: string) => ({ filename: 'job.py', text: `def map(x):\n    ${act}\n    return x\n` }),
  javascript: (act: string) => ({ filename: 'job.cjs', text: `exports.map = async (x) => { ${act}; return x; };\n` }),
  command: (act: string) => ({ language: 'command', filename: 'command', text: `read x; ${act}\necho "$x"\n` }),
};
const languages = ['python', 'javascript', 'command'] as const;
const cases = Object.entries(endings).flatMap(([name, ending]) =>
  languages.map((language) => ({ name, ending, language })),
);

/** Number of rounds. In each round, one job runs for each ending and each language. `--nightly` raises the number. */
const rounds = Number(process.env['ENDING_ROUNDS'] ?? 2);
/** Number of jobs that are open at the same time. It is higher than the number of slots, so that no slot is idle. */
const lanes = 4;
/** After the jobs, the node may have this number of connections more than before, because its connection pools keep some open. */
const connectionsMore = 16;
const stableWithinMs = 30_000;

describe('jobs with all kinds of endings', () => {
  const running = clusterForTests({ nodes: 1 });

  async function runJob({ name, ending, language }: (typeof cases)[number]): Promise<void> {
    const submission = { code: codes[language](ending[language]), input: { items: [1] }, retries: 0, ...ending.more };
    const { id } = await running.node(1).submit(submission);
    if (ending.state === 'cancelled') {
      await until('the job has started its background process', async () => {
        const { state } = await running.node(1).view(id);
        return state === 'running' && findProcesses('cmdline', `\0${mark}\0`).length > 0;
      });
      await running.node(1).cancel(id);
    }
    const { state, failure } = await running.waitForEnd(id);
    const outcome = { name, language, state, message: failure?.message };
    expect(outcome).toEqual({ ...outcome, state: ending.state });
    if (ending.message !== undefined) expect(outcome).toMatchObject({ message: expect.stringMatching(ending.message) });
  }

  async function runRound(): Promise<void> {
    const waiting = [...cases];
    const lane = async (): Promise<void> => {
      for (let next = waiting.shift(); next !== undefined; next = waiting.shift()) await runJob(next);
    };
    await Promise.all(Array.from({ length: lanes }, lane));
  }

  const currentHoldings = (): Holdings => {
    const { pid } = running.cluster.getNode('node-1');
    const folders = ['scratch', 'spool', 'code'].map((name) => join(running.home, name));
    return holdings({ pid, folders, mark });
  };

  /** Waits until the node's resources no longer change, and returns them. After a job, the node still replaces workers for a short time. */
  async function stableHoldings(): Promise<Holdings> {
    let last = currentHoldings();
    for (let same = 0; same < 5;) {
      await pause(200);
      const now = currentHoldings();
      same = JSON.stringify(now) === JSON.stringify(last) ? same + 1 : 0;
      last = now;
    }
    return last;
  }

  const findIncreases = (before: Holdings, now: Holdings): string[] =>
    (Object.keys(before) as Array<keyof Holdings>)
      .filter((key) => now[key] > before[key] + (key === 'connections' ? connectionsMore : 0))
      .map((key) => `${key}: ${now[key]} instead of ${before[key]}`);

  it(
    'leave no processes or files on the node, and the next job succeeds',
    async () => {
      await runRound();
      const before = await stableHoldings();
      expect(before.marked).toBe(0);
      expect(before.processes).toBeGreaterThan(3);
      expect(before.files).toBeGreaterThan(0);
      for (let done = 1; done < rounds; done += 1) await runRound();
      const deadline = Date.now() + stableWithinMs;
      let found = findIncreases(before, currentHoldings());
      while (found.length > 0 && Date.now() < deadline) {
        await pause(200);
        found = findIncreases(before, currentHoldings());
      }
      expect(found).toEqual([]);
      for (const language of languages) await runJob({ name: 'success', ending: endings['success']!, language });
    },
    rounds * 100_000,
  );
});
