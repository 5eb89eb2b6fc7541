// @tier ci
// Checks that all processes of a cluster stop if its supervisor is killed. The nodes detect the death of the supervisor through their IPC
// channel. The reaper stops NATS and Postgres.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { it } from 'node:test';
import { setTimeout as pause } from 'node:timers/promises';
import { needs } from './test/needs.mjs';

const supervisor = new URL('../libs/launcher/supervisor/dist/index.js', import.meta.url).href;
const node = `
process.on('disconnect', () => process.exit(1));
process.send({ kind: 'started' });
setInterval(() => {}, 1000);
`;
const main = `
const { startCluster } = await import(${JSON.stringify(supervisor)});
const [home, program] = process.argv.slice(2);
const cluster = await startCluster({ home, program, nodes: ['node-1'], env: process.env });
console.log(JSON.stringify([cluster.nats.pid, cluster.postgres.pid, cluster.getNode('node-1').pid]));
`;
const isRunning = (pid) => {
  try {
    return readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1][0] !== 'Z';
  } catch {
    return false;
  }
};

it(
  'nodes, NATS and Postgres stop when the supervisor is killed',
  { ...needs('linux', 'nats', 'postgres'), timeout: 60_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'das-orphans-'));
    writeFileSync(join(folder, 'node.mjs'), node);
    writeFileSync(join(folder, 'main.mjs'), main);
    const args = [join(folder, 'main.mjs'), join(folder, 'home'), join(folder, 'node.mjs')];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
    let pids = [];
    try {
      for await (const line of createInterface({ input: child.stdout })) {
        pids = JSON.parse(line);
        break;
      }
      assert.deepEqual(pids.map(isRunning), [true, true, true]);
      child.kill('SIGKILL');
      for (const until = Date.now() + 15_000; pids.some(isRunning) && Date.now() < until;) await pause(50);
      assert.deepEqual(pids.map(isRunning), [false, false, false]);
    } finally {
      child.kill('SIGKILL');
      for (const pid of pids.filter(isRunning)) process.kill(pid, 'SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    }
  },
);

/** A program that replaces Postgres and never becomes ready. So the cluster is still starting when the test kills its supervisor. */
const slowProgram = `#!/bin/sh
case "$1" in --version) echo 'postgres (PostgreSQL) 18.0'; exit 0;; esac
exec sleep 120
`;
const starting = `
const { startCluster } = await import(${JSON.stringify(supervisor)});
const [home, program, bin] = process.argv.slice(2);
await startCluster({ home, program, nodes: ['node-1'], env: { ...process.env, DAS_PG_BIN: bin } });
`;
/** Returns the process ID of NATS when the state file contains it. From then on, the reaper can stop this process. */
const readNatsPid = (home) => {
  try {
    return JSON.parse(readFileSync(join(home, 'cluster.json'), 'utf8')).nats?.process?.pid;
  } catch {
    return undefined;
  }
};
const endGroup = (pid) => {
  try {
    process.kill(-pid, 'SIGKILL');
  } catch {
    // No process of the group is left.
  }
};

it(
  'NATS stops when the supervisor is killed while Postgres is starting',
  { ...needs('linux', 'nats'), timeout: 60_000 },
  async () => {
    const folder = mkdtempSync(join(tmpdir(), 'das-orphans-'));
    const bin = join(folder, 'bin');
    mkdirSync(bin);
    for (const program of ['postgres', 'initdb']) writeFileSync(join(bin, program), slowProgram, { mode: 0o755 });
    chmodSync(folder, 0o755);
    // The node starts beside Postgres. If its program were missing, the supervisor would stop NATS by itself.
    writeFileSync(join(folder, 'node.mjs'), node);
    writeFileSync(join(folder, 'main.mjs'), starting);
    const args = [join(folder, 'main.mjs'), join(folder, 'home'), join(folder, 'node.mjs'), bin];
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'ignore', 'inherit'], detached: true });
    let nats;
    try {
      for (const until = Date.now() + 30_000; nats === undefined && Date.now() < until; await pause(20))
        nats = readNatsPid(join(folder, 'home'));
      assert.ok(isRunning(nats), 'NATS is running');
      child.kill('SIGKILL');
      for (const until = Date.now() + 15_000; isRunning(nats) && Date.now() < until;) await pause(50);
      assert.ok(!isRunning(nats), 'NATS has exited');
    } finally {
      endGroup(child.pid);
      if (isRunning(nats)) process.kill(nats, 'SIGKILL');
      rmSync(folder, { recursive: true, force: true });
    }
  },
);
