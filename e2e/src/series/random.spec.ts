// @tier release
// Random sequences of the commands and faults of a person. `tools/reliability.mjs --series` asks for more faults.
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { type Rng, createRng } from '@das/kernel';
import { checkSeries } from '@das/reliability';
import { testSeed } from '@das/testing/run';
import { machineForTests } from '../pages/machine.js';
import { until } from '../support/harness.js';
import { type Client, Person, createCommands, findHint } from './person.js';

const startCluster = 'das up --nodes 1 --detach';
const openTerminal = machineForTests(startCluster);

const faultsPerSeries = 5;
const seriesCount = Math.ceil(Number(process.env['FAULTS'] ?? 10) / faultsPerSeries);
/** A fault comes after at most this number of further items. The inputs suffice for all faults of a series. */
const startsMax = 12;
const inputs = Array.from({ length: 100 }, (_, index) => `${index + 100}.txt`);
const globs = ['*.txt', '*.txt', '*[0-4].txt', '*[13579].txt'];
const commands = createCommands('[ -e hurry ] || sleep 0.3');

const choose = <T>(values: readonly T[], rng: Rng): T => values[Math.floor(rng() * values.length)]!;
const note = ({ terminal }: Person, text: string): void => appendFileSync(join(terminal.folder, 'events'), `${text}\n`);

const faults: Record<string, (client: Client, person: Person) => unknown> = {
  'Ctrl-C': (client) => client.signal('SIGINT'),
  'Ctrl-C twice': async (client) => {
    client.signal('SIGINT');
    await until('das waits', async () => client.hasEnded() || /Ctrl-C again/.test(client.readNotes()));
    client.signal('SIGINT');
  },
  'a hangup': (client) => client.signal('SIGHUP'),
  'a kill': (client) => client.signal('SIGKILL'),
  'a reboot': (_, person) => person.reboot(),
  'das down, and a hangup': async (client, person) => {
    await person.run('das down --now');
    client.signal('SIGHUP');
  },
};

/** Starts a command and causes the fault, unless the command ends first. Follows the hint after a refusal. */
async function interrupt(person: Person, command: string, fault: string, starts: number, prelude?: string) {
  const count = person.listStarts().length + starts;
  const client = await person.start(command, prelude);
  // A negative number puts the fault into the start of the command.
  if (starts < 0) await pause(-starts * 500);
  await until('the fault is due', async () => client.hasEnded() || person.listStarts().length >= count);
  if (!client.hasEnded()) {
    note(person, `fault: ${fault}`);
    await faults[fault]!(client, person);
  }
  await until('das has ended', async () => client.hasEnded());
  const hint = findHint(await client.ended);
  if (hint === undefined) return;
  note(person, 'refused');
  await interrupt(person, hint, fault, starts);
}

/** Runs one command with a fault. Each step draws the same number of values, so a seed repeats the sequence. */
async function takeStep(person: Person, words: string, rng: Rng): Promise<void> {
  const glob = choose(globs, rng);
  const fault = choose(Object.keys(faults), rng);
  const starts = startsMax - Math.floor(rng() * (startsMax + 4));
  const job = choose(person.listJobs(), rng) as string | undefined;
  const resume = `das run --resume ${words} ::: "$@"`;
  const run = `das run ${words} ::: "$@"`;
  const command = choose([run, run, resume, resume, ...(job ? ['das retry last', `das retry ${job}`] : [])], rng);
  const look = choose(['', '', 'das jobs', 'das results last'], rng);
  const prelude = `shopt -s nullglob; set -- ${glob}; [ $# != 0 ] || exit${command === run ? '; echo "asks $*" >&2' : ''}`;
  await interrupt(person, command, fault, starts, prelude);
  if (look !== '') await person.run(look);
}

/** Processes the remaining inputs. */
async function finish(person: Person, words: string): Promise<void> {
  writeFileSync(join(person.terminal.folder, 'hurry'), '');
  const resume = () => person.run(`das run --resume ${words} ::: *.txt`, 'compgen -G "*.txt" || exit 0');
  let ended = await resume();
  for (let hint = findHint(ended), left = faultsPerSeries; hint && left > 0; hint = findHint(ended), left -= 1) {
    await person.run(hint);
    ended = await resume();
  }
  // A fault can come between the change of an input and the end of its item.
  expect(ended.code).toBe(/note: (check item|.* may have finished)/.test(ended.stderr) ? 1 : 0);
}

it.each(Array.from({ length: seriesCount }, (_, index) => index))(
  'each input is processed once, unless das names it or the person repeats it (series %d)',
  async (index) => {
    const person = new Person(openTerminal());
    const rng = createRng(testSeed + index);
    const words = `${choose(['', '', '--joblog log'], rng)} ${index % 2 === 0 ? commands.pack : commands.edit}`;
    await person.createInputs(inputs);
    for (let step = 0; step < faultsPerSeries; step += 1) await takeStep(person, words, rng);
    await finish(person, words);

    const check = () => checkSeries(inputs, person.readLog(), person.readFiles());
    // A killed client cannot name its items.
    if (check().length > 0) for (const job of person.listJobs()) await person.run(`das job ${job} >&2`);
    const caused = person.readLog().match(/(?<=^fault: ).*/gm) ?? [];
    process.stdout.write(
      `series ${index}, ${caused.length} faults: ${check().length} violations (${caused.join('; ')})\n`,
    );
    expect(check()).toEqual([]);
  },
);
