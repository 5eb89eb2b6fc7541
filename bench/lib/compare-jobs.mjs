// Runs one of the ordinary jobs with xargs and with `das`, and compares their outputs.
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { median } from './cluster.mjs';
import { readCoreMs } from './pinned-machine.mjs';

/** Runs a job into an empty folder. Returns its time, the busy time of each core (s), and a text that stands for all its outputs. */
async function measure({ laptop }, run) {
  await laptop.shell('rm -rf out; mkdir -p out/in; sync');
  const began = performance.now();
  const busy = [0, 1].map(readCoreMs);
  const printed = await run();
  const seconds = (performance.now() - began) / 1_000;
  const cores = busy.map((before, core) => (readCoreMs(core) - before) / 1_000);
  return { seconds, cores, outputs: printed + (await laptop.shell('find out -type f | sort | xargs -r sha1sum')) };
}

export function runXargs(site, { command }, cores) {
  const line = `printf '%s\\n' "$@" | xargs -P${cores.length} -I{} sh -c '${command}'`;
  return measure(site, () => site.laptop.shell(`set -- ${listInputs(site).join(' ')}; ${line}`, cores.join()));
}

const listInputs = ({ laptop }) =>
  readdirSync(join(laptop.cwd, 'in'))
    .sort()
    .map((name) => `in/${name}`);

/** @throws Error if the outputs differ from `expected`. */
export async function runDas(site, { command }, expected, ...flags) {
  const run = await measure(site, () => site.laptop.das('run', ...flags, command, ':::', ...listInputs(site)));
  if (run.outputs !== expected.outputs) throw new Error(`the outputs of ${command} differ from the outputs of xargs`);
  const { nodeStatistics } = JSON.parse(await site.laptop.das('job', 'last', '--json'));
  const { items = 0, fetchedBytes = 0 } = nodeStatistics.machines.find(({ isSubmitter }) => !isSubmitter) ?? {};
  console.log(
    `  ${run.seconds.toFixed(1)} s; cores busy for ${run.cores.join(' and ')} s; remote: ${items} items, ${Math.round(fetchedBytes / 1e6)} MB`,
  );
  return { ...run, fetchedBytes };
}

/** Sends each input to its host, and fetches its output. @throws Error if the outputs differ from `expected`. */
export async function runParallel(site, { command }, expected, flags) {
  const [output] = /out\/\S+/.exec(command) ?? [];
  const line = `parallel -k ${flags} --transferfile {} --return ${output} '${command}' ::: ${listInputs(site).join(' ')}`;
  const run = await measure(site, () => site.laptop.shell(line));
  if (run.outputs !== expected.outputs) throw new Error(`the outputs of ${line} differ from the outputs of xargs`);
  return run;
}

export const prepare = ({ laptop }, job, count) =>
  laptop.shell(`rm -rf in; mkdir in; COUNT=${count} END=${job.end}; ${job.prepare}`);

/** Repeats a measurement. Returns the median of each figure, with the number of its runs. */
export async function repeat(name, count, measureOnce) {
  const rounds = [];
  for (let round = 0; round < count; round += 1) rounds.push(await measureOnce());
  const summarize = (figure) => ({
    median: Number(median(rounds.map((one) => one[figure])).toFixed(2)),
    runs: rounds.length,
  });
  const figures = Object.fromEntries(Object.keys(rounds[0]).map((figure) => [figure, summarize(figure)]));
  console.log(
    name,
    Object.entries(figures)
      .map(([figure, one]) => `${figure} ${one.median}`)
      .join(', '),
  );
  return figures;
}
