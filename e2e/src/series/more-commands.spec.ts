// @tier release
// The rarer commands after an interrupted job, and the jobs that must go on. next-command.spec.ts has the main cases.
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { machineForTests } from '../pages/machine.js';
import { until } from '../support/harness.js';
import { readLines } from '../support/processes.js';
import { HeldSeries, edit, held, inputs, interrupted, pack, runsAgain, toLine } from './held-series.js';
import { findHint } from './person.js';

const startCluster = 'das up --nodes 1 --detach';
const openTerminal = machineForTests(startCluster);
const createPerson = () => HeldSeries.create(openTerminal());

/** The supervisor looks for dead clients every 5 s. Only time can show that it leaves a job alone. */
const twoChecksMs = 11_000;

/** Waits without a command, because each `das` cancels the jobs of dead clients. */
const waitUntilItemsEnd = (person: HeldSeries) => until('no item runs', async () => person.listHeld().length === 0);

const listLogged = ({ terminal }: HeldSeries): string[] =>
  readLines(join(terminal.folder, 'log')).flatMap((line) => /\t0\t0\techo start (\S+)/.exec(line)?.[1] ?? []);

describe('after a reboot', () => {
  it('das jobs does not wake a job that a loop has finished', async () => {
    using person = await createPerson();
    await person.hold(toLine(pack));
    await person.reboot();
    person.open();
    await person.terminal.shell('for f in *.txt; do echo start $f >> events; gzip $f; done');

    expect((await person.run('das jobs')).stdout).toMatch(new RegExp(`${person.firstJob}.*cancelled`));

    await person.run('das run true ::: 1');
    person.expectOnce(pack, [held]);
  });

  it.each([
    ['--resume', toLine(edit, '--resume')],
    ['das retry', 'das retry last'],
  ])('%s repeats only the interrupted item, and names it', async (_, line) => {
    using person = await createPerson();
    await person.hold(toLine(edit, '--set items-per-part=5'));
    await person.reboot();

    expect(await person.finish(line)).toMatchObject({ code: 0, stderr: expect.stringMatching(runsAgain) });

    person.expectOnce(edit, [held]);
  });

  it('a detached job waits for das job resume', async () => {
    using person = await createPerson();
    const job = (await (await person.hold(toLine(pack, '--detach'))).ended).stdout.trim();
    await person.reboot();
    person.open();

    for (const line of [startCluster, 'das jobs']) {
      const { stdout, stderr } = await person.run(line);
      expect(line).toEqual(line);
      expect(stdout + stderr).toEqual(expect.stringContaining(`das job resume ${job}`));
    }
    const results = await person.start(`das results ${job}`);
    await until('das results names the command', async () => results.readNotes().includes(`das job resume ${job}`));
    await person.run('das run true ::: 1');
    expect(person.listStarts()).toHaveLength(3);

    await person.run(`das job resume ${job}`);
    expect(await results.ended).toMatchObject({ code: 0 });
    person.expectOnce(pack, [held]);
  });
});

it('Ctrl-C in the retry of a waiting job cancels that job', async () => {
  using person = await createPerson();
  const job = (await (await person.hold(toLine(edit, '--detach'))).ended).stdout.trim();
  await person.run('das down --now');

  expect(await person.pressCtrlC(await person.hold(`das retry ${job}`))).toMatchObject({ code: 130 });

  expect(await person.readState(job)).toBe('cancelled');
  expect(person.listStarts()).toEqual(['a.txt', 'b.txt', held, held]);
});

describe('--resume with a job log', () => {
  it('finds the items by their values, although the glob has shrunk', async () => {
    using person = await createPerson();
    await person.pressCtrlC(await person.hold(toLine(pack, '--joblog log')));

    expect(await person.run(toLine(pack, '--joblog log --resume'))).toMatchObject({ code: 0 });

    person.expectOnce(pack);
    expect(listLogged(person)).toEqual(inputs);
  });

  it('adds the lines that a reboot has lost', async () => {
    using person = await createPerson();
    await person.hold(toLine(edit, '--joblog log --set items-per-part=5'));
    await person.reboot();

    expect(await person.finish(toLine(edit, '--joblog log --resume'))).toMatchObject({ code: 0 });

    person.expectOnce(edit, [held]);
    expect(listLogged(person).sort()).toEqual(inputs);
  });

  it('repeats no finished item after the log could not be written', async () => {
    using person = await createPerson();
    // An implicit cluster would restart for the mount namespace of the next shell, and so inherit its limit.
    await person.terminal.shell(`das down; ${startCluster}`);
    // The limit of the file size lets only the client fail, as a full disk under the log would.
    await person.terminal.shell('yes "" | head -c 1048476 > log');
    person.open();
    const full = await person.run(toLine(edit, '--joblog +log'), "trap '' XFSZ; ulimit -f 1024");
    expect(full.code).not.toBe(0);

    expect(await person.run(toLine(edit, '--joblog +log --resume'))).toMatchObject({ code: 0 });

    person.expectOnce(edit);
  });
});

it('das retry last takes the job of its folder, and refuses in a folder without one', async () => {
  using person = await createPerson();
  using other = await createPerson();
  await person.pressCtrlC(await person.hold(toLine(edit)));
  await other.pressCtrlC(await other.hold(toLine(pack)));

  const refused = await openTerminal().shell('das retry last');
  expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining(other.firstJob) });
  expect(await person.run('das retry last')).toMatchObject({ code: 0 });

  person.expectOnce(edit);
  expect(other.listStarts()).toHaveLength(3);
});

describe('a job is cancelled without a further command', () => {
  it('if its client is killed', async () => {
    using person = await createPerson();
    (await person.hold(toLine(edit))).signal('SIGKILL');
    await waitUntilItemsEnd(person);

    await person.waitUntilCancelled('last');
    expect((await person.run('das job last')).stdout).toContain(interrupted);
    expect(await person.finish('das retry last')).toMatchObject({ code: 0, stderr: expect.stringMatching(runsAgain) });
    person.expectOnce(edit, [held]);
  });

  it('if its Python program is killed', async () => {
    using person = await createPerson();
    await person.terminal.shell(`cat > program.py <<'END'
import das_node, os
command = ${edit}
list(das_node.Executor().map(os.system, [command.replace('{}', '${held}')]))
END`);
    (await person.hold('python3 -B program.py')).signal('SIGKILL');
    await waitUntilItemsEnd(person);

    await person.waitUntilCancelled('last');
    expect(person.readFiles()[held]).toBe(held);
  });
});

describe('a job continues', () => {
  it('under nohup, with --detach, and while its client is paused', async () => {
    using immune = await createPerson();
    using detached = await createPerson();
    using paused = await createPerson();
    // Only the launcher notices that the signal is ignored.
    const clients = [await immune.hold(`nohup $CLONE/${toLine(edit)}`), await paused.hold(toLine(edit))] as const;
    await detached.hold(toLine(edit, '--detach'));

    clients[0].signal('SIGHUP');
    clients[1].signal('SIGSTOP');
    await pause(twoChecksMs);
    await paused.run('das jobs').finally(() => clients[1].signal('SIGCONT'));

    for (const person of [immune, detached, paused]) person.open();
    const ended = await Promise.all([...clients.map((client) => client.ended), detached.run('das results last')]);
    expect(ended.map(({ code }) => code)).toEqual([0, 0, 0]);
    for (const person of [immune, detached, paused]) person.expectOnce(edit);
  });

  it('if the cluster restarts under its client', async () => {
    using person = await createPerson();
    const client = await person.hold(toLine(edit));
    await person.run('das down --now');

    await person.finish(startCluster);

    expect(await client.ended).toMatchObject({ code: 0, stderr: expect.stringMatching(runsAgain) });
    person.expectOnce(edit, [held]);
  });

  it('after das down only with das retry, if it is detached', async () => {
    using person = await createPerson();
    const job = (await (await person.hold(toLine(pack, '--detach'))).ended).stdout.trim();
    const { stdout, stderr } = await person.run('das down --now');
    expect(stdout + stderr).toContain(`das job resume ${job}`);
    person.open();

    await person.run('das run true ::: 1');
    expect(person.listStarts()).toHaveLength(3);

    expect(await person.run(`das retry ${job}`)).toMatchObject({ code: 0 });
    person.expectOnce(pack, [held]);
  });

  it('next to a job with other items, while a job with one of its items is refused', async () => {
    using person = await createPerson();
    const first = await person.hold(toLine(edit, '', '[a-d].txt'));

    expect(await person.run(toLine(edit, '', 'e.txt'))).toMatchObject({ code: 0 });
    for (const flags of ['', '--resume'])
      expect(findHint(await person.run(toLine(edit, flags, 'd.txt')))).toBe(`das retry ${person.firstJob}`);

    person.open();
    expect(await first.ended).toMatchObject({ code: 0 });
    person.expectOnce(edit);
  });
});

describe('after a restore', () => {
  const backUp = 'das cluster backup backup.tar.gz';
  const restore = `set +a; home=$(das env --for-client | sed -E 's/.*"home":"([^"]+)".*/\\1/')
    das down --now && mv "$home" "$(mktemp -d)" && das cluster restore backup.tar.gz && ${startCluster}`;

  it('nothing continues a job that ran during the backup, and the advice completes its work', async () => {
    using person = await createPerson();
    const client = await person.hold(toLine(pack));
    await person.terminal.shell(backUp);
    await person.pressCtrlC(client);
    expect(await person.terminal.shell(restore)).toMatchObject({ code: 0 });

    for (const line of ['das retry last', toLine(pack, '--resume', inputs.join(' '))])
      expect((await person.run(line)).stderr).toMatch(/error: .*backup.*\n.*hint: .*without --resume/);
    expect((await person.run(`das job resume ${person.firstJob}`)).code).not.toBe(0);

    expect(await person.run(toLine(pack))).toMatchObject({ code: 0 });
    person.expectOnce(pack);
  });

  it.each([false, true])('a job that had ended has one retry, even if the backup lacks it: %s', async (isLost) => {
    using person = await createPerson();
    await person.pressCtrlC(await person.hold(toLine(edit)));
    await person.terminal.shell(backUp);
    if (isLost) await person.run('das retry last');
    expect(await person.terminal.shell(restore)).toMatchObject({ code: 0 });

    expect(await person.run('das retry last')).toMatchObject(
      isLost ? { stderr: expect.stringContaining('its finished items are unknown') } : { code: 0 },
    );

    person.expectOnce(edit);
  });
});
