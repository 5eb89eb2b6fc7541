// `node bench/record-demo.mjs [--videos 60]` writes docs/images/demo.svg: the real output of one job, alone and with a host that has run
// it before. Each machine has one core. It needs what ssh.mjs needs, and `script`, because `das run` shows its bar only on a terminal.
import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { withFolder } from './lib/cluster.mjs';
import { program } from './lib/pinned-machine.mjs';
import { start } from './lib/processes.mjs';
import { readOptions } from './lib/report.mjs';
import { createSite, withHost } from './lib/ssh-site.mjs';
import { Terminal, columns, draw, speed } from './lib/terminal-picture.mjs';

const { videos } = readOptions({ videos: 60 });
const formatCommand = (flags) => `das run ${flags}'ffmpeg -v error -y -i {} {.}.mp4' ::: *.mov`;
const [alone, withLab] = ['', '-S lab1 '].map(formatCommand);

/** Returns a folder with `das`, and with an `ssh` that knows the host. */
function createPrograms({ folder }, login) {
  const bin = join(folder, 'bin');
  mkdirSync(bin);
  const lines = { das: `${process.execPath} ${program}`, ssh: `/usr/bin/${login.replace(/ \S+$/, '')}` };
  for (const [name, line] of Object.entries(lines))
    writeFileSync(join(bin, name), `#!/bin/sh\nexec ${line} "$@"\n`, { mode: 0o755 });
  return bin;
}

/** Runs a line on a terminal. Returns its recording, its seconds, and a text that stands for its outputs. */
async function record({ laptop, signal }, bin, line) {
  await laptop.shell('rm -f *.mp4');
  const env = { ...laptop.env, PATH: `${bin}:${dirname(process.execPath)}:/usr/bin:/bin`, TERM: 'xterm' };
  const script = ['script', '-qefc', `stty cols ${columns} rows 24; ${line}`, '/dev/null'];
  const terminal = new Terminal();
  terminal.print(`$ ${line}\n`);
  const { child, ended } = start(['taskset', '-c', '0', ...script], { cwd: laptop.cwd, env, signal });
  child.stdout.setEncoding('utf8').on('data', (text) => terminal.write(text));
  await ended;
  return { terminal, seconds: (Date.now() - terminal.startedAt) / 1_000, outputs: await laptop.shell('sha1sum *.mp4') };
}

async function recordBoth(site, login) {
  const bin = createPrograms(site, login);
  await record(site, bin, withLab);
  const one = await record(site, bin, alone);
  const two = await record(site, bin, withLab);
  if (one.outputs !== two.outputs) throw new Error('the outputs of the two jobs differ');
  const gain = `${(one.seconds / two.seconds).toFixed(1)} times as fast`;
  two.terminal.frames.push({
    at: 1_000 * one.seconds,
    lines: [...two.terminal.frames.at(-1).lines.slice(0, -1), `# ${gain}, with one core on each machine`],
  });
  for (const { terminal } of [one, two]) console.log(terminal.frames.at(-1).lines.join('\n'));
  return draw(`A second machine makes a job ${gain} (played at ${speed} times the speed)`, [
    one.terminal,
    two.terminal,
  ]);
}

await withFolder(async (folder, signal) => {
  const site = createSite(folder, signal);
  try {
    await site.laptop.shell(`ffmpeg -v error -f lavfi -i testsrc2=s=640x360:d=4 -c:v mjpeg 1.mov
      for n in $(seq 2 ${videos}); do { cat 1.mov; echo $n; } >$n.mov; done`);
    const svg = await withHost(site, { name: 'lab1' }, (login) => recordBoth(site, login));
    writeFileSync(join(import.meta.dirname, '../docs/images/demo.svg'), svg);
  } finally {
    await site.laptop.stop();
  }
});
