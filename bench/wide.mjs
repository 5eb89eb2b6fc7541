// Measures whether a large server stays busy: `node bench/wide.mjs [--rounds 3] [--cases hostSlots,ownSlots] [--megabytes 1000]`. Items
// sleep, so two cores stand in for many. With a host, each side has one core. The figures are added to bench/results/wide.json. Exit code 1
// if an output differs from the output of the reference, or if `das` reports a loss. It needs sshd, GNU parallel, access to /dev/fuse, and ten
// times the given size on the disk. Run it as an ordinary user with a login shell.
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withFolder } from './lib/cluster.mjs';
import { repeat } from './lib/compare-jobs.mjs';
import { createMachine, program, readCoreMs } from './lib/pinned-machine.mjs';
import { getResultPath, readOptions, writeReport } from './lib/report.mjs';
import { createSite, withHost } from './lib/ssh-site.mjs';

const options = readOptions({
  rounds: 3,
  megabytes: 1_000,
  cases: 'hostSlots,hostReads,hostWrites,hostPrints,ownSlots,ownPrints',
});
const quarterBytes = options.megabytes * 250_000;
/** Each item of each round prints other bytes, because the store keeps equal objects once. */
const print = (item) => `yes ${item} | head -c ${quarterBytes}`;
const four = '$ROUND-{1..4}';

/**
 * @typedef {{ das: string, reference: string, before?: string, limitSeconds?: number }} Case
 * Lines of bash, which must leave the same files in `out`. `limitSeconds` takes the place of the time of the reference.
 */

/** @returns {Record<string, Case>} */
function listHostCases(login) {
  const ssh = login.replace('ssh', 'ssh -c aes128-gcm@openssh.com');
  const runOn = (slots) => `das run -S '0/:,${slots}/${login}'`;
  const connect = (slots) => `${runOn(slots)} 'cp {} out' ::: small/1`;
  return {
    hostSlots: {
      before: connect(64),
      das: `${runOn(64)} 'sleep 5; cp {} out/{/}' ::: small/{1..320}`,
      reference: 'cp small/{1..320} out',
      limitSeconds: 25,
    },
    hostReads: {
      before: `${connect(1)}; for n in {1..4}; do [ -e large/$n ] || head -c ${quarterBytes} /dev/urandom > large/$n; done`,
      das: `${runOn(1)} 'cksum < {}' ::: large/* > out/all`,
      reference: `for file in large/*; do ${ssh} cksum < $file; done > out/all`,
    },
    hostWrites: {
      before: connect(1),
      das: `${runOn(1)} '${print('{}')} > out/{}' ::: ${four}`,
      reference: `for n in ${four}; do ${ssh} "${print('$n')}" > out/$n; sync out/$n; done`,
    },
    hostPrints: {
      before: connect(1),
      das: `${runOn(1)} '${print('{}')}' ::: ${four} > out/all`,
      reference: `for n in ${four}; do ${ssh} "${print('$n')}"; sync out/all; done > out/all`,
    },
  };
}

const nextToParallel = (words) => ({
  before: 'das run true ::: 1',
  das: `das run ${words} > out/all`,
  reference: `parallel -k ${words} > out/all`,
});
const ownCases = {
  ownSlots: nextToParallel("-j200 'sleep 1; echo {}' ::: {1..1000}"),
  ownPrints: nextToParallel(`'${print('{}')}' ::: ${four}`),
};

/** Returns the time of a line and the busy time of each core (s), and a text that stands for its files. @throws Error after a false note. */
async function measure(machine, round, line) {
  await machine.shell('rm -rf out; mkdir out; sync');
  const began = performance.now();
  const busy = [0, 1].map(readCoreMs);
  const das = `das() { '${process.execPath}' '${program}' "$@"; }`;
  const notes = await machine.shell(
    `ROUND=${round}; ${das}; { ${line}; } 2> ../notes && cat ../notes || ! cat ../notes >&2`,
  );
  const seconds = (performance.now() - began) / 1_000;
  const cores = busy.map((before, core) => (readCoreMs(core) - before) / 1_000);
  if (/unavailable|no leader|not respond|lost/.test(notes)) throw new Error(`${line} has reported a loss:\n${notes}`);
  return { seconds, cores, files: await machine.shell('find out -type f | sort | xargs -r cksum') };
}

let rounds = 0;

/** @param {Case} one */
async function compare(machine, one) {
  rounds += 1;
  const ours = await measure(machine, rounds, one.das);
  const theirs = await measure(machine, rounds, one.reference);
  if (ours.files !== theirs.files)
    throw new Error(`the output of ${one.das} differs from the output of ${one.reference}`);
  const referenceSeconds = one.limitSeconds ?? theirs.seconds;
  const [firstCoreSeconds, secondCoreSeconds] = ours.cores;
  const ratio = ours.seconds / referenceSeconds;
  return { seconds: ours.seconds, referenceSeconds, ratio, firstCoreSeconds, secondCoreSeconds };
}

const file = getResultPath('wide.json');
const { figures = {} } = existsSync(file) ? JSON.parse(readFileSync(file, 'utf8')) : {};

async function measureAll(machine, cases) {
  for (const name of options.cases.split(',').filter((one) => one in cases)) {
    await measure(machine, 0, cases[name].before);
    figures[name] = await repeat(name, options.rounds, () => compare(machine, cases[name]));
    await writeReport(file, { figures });
  }
}

await withFolder(async (folder, signal) => {
  const site = createSite(folder, signal);
  const { laptop } = site;
  await laptop.shell('mkdir small large; for n in {1..320}; do head -c 10000 /dev/urandom > small/$n; done');
  await withHost(site, { latencyMs: 0 }, (login) => measureAll(laptop, listHostCases(login))).finally(laptop.stop);
  const alone = createMachine(join(folder, 'alone'), '0,1', signal, 2);
  await measureAll(alone, ownCases).finally(alone.stop);
});
