// The temporary folder, the environment and the processes of one run, and the check that the tests leave nothing behind.
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { chmodSync, closeSync, mkdirSync, mkdtempSync, openSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { findLeftovers } from '../leftovers.mjs';
import { execute } from './execute.mjs';
import { formatFailure } from './failures.mjs';
import { programEnv, root } from './needs.mjs';
import { Stalls } from './stalls.mjs';

/** The mean time between two stalls (ms). A shorter one finds the tests that depend on time sooner. */
const stallGapMs = Number(process.env.DAS_TEST_STALL_GAP_MS ?? 55_000);
const killRoundsMax = 25;
/** Time for killed processes to exit (ms). */
const exitMs = 200;
/** Interrupted tests get this time to clean up (ms). */
const interruptGraceMs = 5_000;
/** npm and tsc keep this cache in the temporary folder on purpose, and several tests run them. The product does not use it. */
const compileCache = 'node-compile-cache';
const interrupts = ['SIGINT', 'SIGTERM', 'SIGHUP'];

function kill(pid, signal) {
  try {
    process.kill(pid, signal);
  } catch {
    // The process has just exited.
  }
}

/** An interrupted test cannot unmount its disks, and a mount point cannot be deleted. */
function unmountBelow(folder) {
  const { stdout } = spawnSync('findmnt', ['--list', '--noheadings', '--output', 'TARGET'], { encoding: 'utf8' });
  const paths = (stdout ?? '').split('\n').filter((path) => path.startsWith(`${folder}/`));
  for (const path of paths.reverse()) spawnSync('umount', ['--lazy', path]);
}

/** Further certificates triple the CPU time of each start of Node.js, and the tests talk only to their own servers. */
export function dropCertificates() {
  delete process.env.NODE_EXTRA_CA_CERTS;
}

export class Scratch {
  #run;
  #closed;
  /** The process groups of the running commands. */
  #groups = new Map();

  /** @throws Error if the run cannot have stalls. Nothing was created then. */
  constructor({ env, hasStalls }) {
    this.stalls = hasStalls ? new Stalls(stallGapMs) : undefined;
    this.folder = mkdtempSync(join(tmpdir(), 'das-'));
    // The ID of an inner run begins with that of the outer one, which therefore finds the processes of both.
    const run = (process.env.DAS_TEST_RUN ?? '') + randomUUID();
    this.#run = { run, temp: join(this.folder, 't'), since: Date.now() };
    /** The environment of the tests. The settings of the user's own cluster are not in it. */
    this.env = {
      ...Object.fromEntries(
        Object.entries(process.env).filter(
          ([name]) => !/^DAS_(?!PG_BIN$|TEST_DEADLINE$|TEST_DOCKER_FOLDER$)/.test(name),
        ),
      ),
      ...programEnv,
      ...env,
      // The tests start the same program as `das up`.
      DAS_NODE_PROGRAM: join(root, 'dist/node.js'),
      DAS_SEND_VARIABLES: 'all',
      DAS_TEST_RUN: run,
      DAS_TEST_CACHE: join(this.folder, 'cache'),
      TMPDIR: this.#run.temp,
      NX_DAEMON: 'false',
      CI: '1',
      FORCE_COLOR: process.stdout.isTTY ? '1' : '0',
    };
    // Workers and servers run as other users.
    chmodSync(this.folder, 0o711);
    for (const folder of [this.env.TMPDIR, this.env.DAS_TEST_CACHE]) {
      mkdirSync(folder);
      chmodSync(folder, 0o1777);
    }
    for (const signal of interrupts) process.on(signal, this.#interrupt);
  }

  #interrupt = () => {
    // Under plain Jest, there is no command to wait for.
    const graceMs = this.#groups.size > 0 ? interruptGraceMs : 0;
    void this.close(graceMs).then(() => process.exit(130));
  };

  /** Runs a command, and resolves with its problem. After {@link close}, it never resolves, so that no other command starts. */
  run = async (command, options) => {
    const [file, ...args] = this.stalls?.wrap(command) ?? command;
    const env = { ...this.env, ...options?.env };
    const onStart = (pid) => this.#groups.set(command, pid);
    // Linux shares the cores between sessions (sched(7), autogroup). In one session, all tasks together would get as much as each server.
    const { problem } = await execute(file, args, { ...options, env, onStart, detached: true });
    this.#groups.delete(command);
    return this.#closed ? new Promise(() => undefined) : problem;
  };

  /** Like {@link run}, but prints the output of the command only if it fails. */
  runQuietly = async (command, options) => {
    // A pipe would stay open as long as any server that a test has left behind.
    const file = join(this.folder, `output-${randomUUID()}`);
    const output = openSync(file, 'w');
    const problem = await this.run(command, { ...options, stdio: ['ignore', output, output] });
    closeSync(output);
    if (problem !== undefined) console.log(readFileSync(file, 'utf8'));
    return problem;
  };

  /** Kills the remaining processes of the run and removes its files. Resolves with a failure for each thing that was left. */
  close = (graceMs) => (this.#closed ??= this.#cleanUp(graceMs));

  async #cleanUp(graceMs) {
    this.stalls?.stop();
    for (const pid of this.#groups.values()) kill(-pid, 'SIGINT');
    const running = await findLeftovers({ ...this.#run, graceMs });
    const files = readdirSync(this.#run.temp).filter((name) => name !== compileCache);
    // A server with a cleared environment is found only after its parent has died.
    for (let round = 0; round < killRoundsMax; round += 1) {
      const found = [...(await findLeftovers({ ...this.#run, graceMs: 0 })), ...(this.stalls?.listProcesses() ?? [])];
      if (found.length === 0) break;
      for (const { pid } of found) kill(pid, 'SIGKILL');
      await pause(exitMs);
    }
    unmountBelow(this.folder);
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 3 });
    this.stalls?.remove();
    for (const signal of interrupts) process.off(signal, this.#interrupt);
    return [
      ...running.map(({ pid, command }) => formatFailure('a process was still running', `${pid} ${command}`)),
      ...files.map((name) => formatFailure('a temporary file was not deleted', name)),
    ];
  }
}
