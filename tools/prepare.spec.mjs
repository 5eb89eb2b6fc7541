// @tier ci
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'node:test';
import { installWithApt } from './test/install-with-apt.mjs';
import { runAlone, runStep } from './prepare.mjs';
import { needs } from './test/needs.mjs';

const program = fileURLToPath(new URL('prepare.mjs', import.meta.url));

it('prepare prints nothing if everything is up to date', needs('nats', 'postgres', 'python'), () => {
  const { status, stdout, stderr } = spawnSync(process.execPath, [program], { encoding: 'utf8' });
  assert.deepEqual({ status, stdout, stderr }, { status: 0, stdout: '', stderr: '' });
});

it('the compiled command line finds the files of the clone if its standard streams are pipes', () => {
  // These are the steps of prepare on a machine that lacks a program.
  const script = `
    const { createProcessIo } = await import('../apps/cli/dist/process-io.js');
    createProcessIo({});
    const { findPin } = await import('@das/binary-installer');
    console.log(import.meta.resolve('@das/binary-installer').includes('node_modules'), findPin('node').main);`;
  const args = ['--input-type=module', '-e', script];
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd: import.meta.dirname, encoding: 'utf8' });
  assert.deepEqual({ stdout, stderr }, { stdout: 'false bin/node\n', stderr: '' });
});

it('installWithApt shows the output of apt-get only after a failure', needs('root'), (test) => {
  const folder = mkdtempSync(join(tmpdir(), 'das-apt-'));
  const { PATH } = process.env;
  test.after(() => ((process.env.PATH = PATH), rmSync(folder, { recursive: true })));
  writeFileSync(join(folder, 'apt-get'), '#!/bin/sh\necho unpacking >&2\n[ "$5" = good ]', { mode: 0o755 });
  process.env.PATH = `${folder}:${PATH}`;
  const lines = [];
  test.mock.method(console, 'error', (line) => lines.push(line));
  assert.deepEqual([installWithApt(['good']), installWithApt(['bad'])], [true, false]);
  assert.deepEqual(lines, ['installing good (apt-get) …', 'installing bad (apt-get) …', 'unpacking\nunpacking']);
});

it('runAlone lets a second command wait for the first one', async (test) => {
  const events = [];
  const waits = new Promise((resolve) => test.mock.method(console, 'error', resolve));
  const folder = `/clone-${process.pid}`;
  const runSecond = async () => events.push('second');
  let second;
  await runAlone(folder, async () => {
    second = runAlone(folder, runSecond);
    await Promise.race([waits, second]);
    events.push('first');
  });
  await second;
  assert.deepEqual(events, ['first', 'second']);
});

it('runStep prints the name, the progress and the end of a long step', async (test) => {
  const folder = mkdtempSync(join(tmpdir(), 'das-step-'));
  const seen = join(folder, 'seen');
  const lines = [];
  test.mock.method(console, 'error', (line) => {
    lines.push(line.replace(/\d+ s/, 'N s'));
    // The step waits for this file. So it ends after its first progress message.
    if (line.includes('still')) writeFileSync(seen, '');
  });
  try {
    const script = `until [ -e ${seen} ]; do sleep 0.01; done`;
    assert.equal(await runStep('building', 'sh', ['-c', script], 5), true);
    assert.deepEqual([...new Set(lines)], ['building …', '  still building (N s)', '  done in N s']);
    assert.equal(await runStep('failing', 'false', []), false);
  } finally {
    rmSync(folder, { recursive: true });
  }
});
