// The temporary folder and the environment of one run, and the check that the tests leave nothing behind.
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { chmodSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { findLeftovers } from '../leftovers.mjs';
import { formatFailure } from './failures.mjs';
import { programEnv, root } from './needs.mjs';

/** Returns the seed of the slice and of all random tests. It comes from the commit, so a run can be repeated, and each commit tries other cases. */
export function chooseSeed() {
  const { stdout } = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: root, encoding: 'utf8' });
  return process.env.DAS_TEST_SEED ?? String(Number.parseInt(stdout?.slice(0, 7), 16) || 1);
}

const killRoundsMax = 5;
/** Time for killed processes to exit (ms). */
const exitMs = 200;

function kill({ pid }) {
  try {
    process.kill(pid, 'SIGKILL');
  } catch {
    // The process has just exited.
  }
}

export class Scratch {
  #folder = mkdtempSync(join(tmpdir(), 'das-'));
  #run = { run: randomUUID(), temp: join(this.#folder, 't'), since: Date.now() };
  /** The environment of the tests. The settings of the user's own cluster are not in it. */
  env = {
    ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !/^DAS_(?!PG_BIN$)/.test(name))),
    ...programEnv,
    DAS_TEST_RUN: this.#run.run,
    DAS_TEST_SEED: chooseSeed(),
    // An input of the cache of Nx. The seed of the commit is not an input, or each commit would empty the cache.
    DAS_TEST_CHOSEN_SEED: process.env.DAS_TEST_SEED ?? '',
    DAS_TEST_CACHE: join(this.#folder, 'cache'),
    TMPDIR: this.#run.temp,
    NX_DAEMON: 'false',
    CI: '1',
    FORCE_COLOR: process.stdout.isTTY ? '1' : '0',
  };

  constructor() {
    // Workers and servers run as other users.
    chmodSync(this.#folder, 0o711);
    for (const folder of [this.env.TMPDIR, this.env.DAS_TEST_CACHE]) {
      mkdirSync(folder);
      chmodSync(folder, 0o1777);
    }
  }

  /** Kills the remaining processes of the run and removes its files. Resolves with a failure for each thing that was left. */
  async close(graceMs) {
    const running = await findLeftovers({ ...this.#run, graceMs });
    const files = readdirSync(this.#run.temp);
    // A server with a cleared environment is found only after its parent has died.
    for (let found = running, round = 0; found.length > 0 && round < killRoundsMax; round += 1) {
      found.forEach(kill);
      await pause(exitMs);
      found = await findLeftovers({ ...this.#run, graceMs: 0 });
    }
    rmSync(this.#folder, { recursive: true, force: true, maxRetries: 3 });
    return [
      ...running.map(({ pid, command }) => formatFailure('a process was still running', `${pid} ${command}`)),
      ...files.map((name) => formatFailure('a temporary file was not deleted', name)),
    ];
  }
}
