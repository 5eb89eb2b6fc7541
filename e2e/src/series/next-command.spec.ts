// @tier release
// A job is interrupted, and the person types the next command. more-commands.spec.ts has the rarer cases.
import { machineForTests } from '../pages/machine.js';
import { HeldSeries, edit, held, interrupted, pack, runsAgain, toLine } from './held-series.js';

const openTerminal = machineForTests('das up --nodes 1 --detach');

it('Ctrl-C lets the running item finish, and a retry keeps what the same line has done since', async () => {
  using person = await HeldSeries.create(openTerminal());
  const first = await person.hold(toLine(pack));
  expect(await person.pressCtrlC(first)).toMatchObject({ code: 130 });
  expect(person.listStarts()).toEqual(['a.txt', 'b.txt', held]);

  expect(await person.run(toLine(pack))).toMatchObject({ code: 0 });
  await person.run(`das retry ${person.firstJob}`);

  person.expectOnce(pack);
});

it('a second Ctrl-C names its item, and --resume keeps the others after a new file, a new session and a smaller run', async () => {
  using person = await HeldSeries.create(openTerminal());
  const stopped = await person.pressCtrlCTwice(await person.hold(toLine(edit)));
  expect(stopped).toMatchObject({ code: 130, stderr: expect.stringContaining(interrupted) });

  expect(await person.run(toLine(edit, '--resume', 'e.txt'), 'touch new; export TMUX_PANE=1')).toMatchObject({
    code: 0,
  });
  const { code, stderr } = await person.finish(toLine(edit, '--resume'));

  expect(code).toBe(0);
  expect(stderr).toEqual(expect.stringMatching(/resumed 3 of 5 items/));
  expect(stderr).toEqual(expect.stringMatching(runsAgain));
  person.expectOnce(edit, [held]);
});

it('a retry starts no item without a variable of its command, and its hint gives the files of a loop', async () => {
  const { shell } = openTerminal();
  await shell(`echo a > a; echo b > b; EXT=.up das run '[ {} = a -o -e go ] && tr a-z A-Z < {} > {}$EXT' ::: a b`);
  const refused = await shell('touch go; das retry last --yes');
  expect(refused).toMatchObject({ code: 2, stderr: expect.not.stringContaining('.up') });

  const hint = /EXT=… das retry \S+/.exec(refused.stderr)![0].replace('…', '.up');

  expect((await shell(`${hint} && cat a b a.up b.up`)).stdout).toBe('a\nb\nA\nB\n');
});

it('no retry runs an interrupted item whose input has changed, and the printed lines give the result of a loop', async () => {
  using person = await HeldSeries.create(openTerminal());
  await person.pressCtrlCTwice(await person.hold(toLine(edit)));
  await person.terminal.shell(`echo a.txt > a.txt; echo half > ${held}`);

  const first = await person.run('das retry last');
  const second = await person.run(toLine(edit, '--resume'));
  expect(first.code).toBe(1);
  expect(second.code).toBe(1);
  expect(person.readFiles()[held]).toBe('half');

  person.open();
  const lines = second.stderr.match(/(?<= run: ).*das (?:run|retry).*/g) ?? [];
  await person.terminal.shell(`echo ${held} > ${held}; ${lines.join('; ')}`);
  expect(await person.run(`das retry ${person.firstJob}`)).toMatchObject({ code: 0 });
  person.expectOnce(edit, ['a.txt', held]);
});

it('a job ends with its terminal, so the same line packs the rest', async () => {
  using person = await HeldSeries.create(openTerminal());
  const first = await person.hold(toLine(pack));
  first.signal('SIGHUP');
  expect(await first.ended).toMatchObject({ code: 129, stderr: expect.stringContaining(interrupted) });

  expect(await person.finish(toLine(pack))).toMatchObject({ code: 0 });

  person.expectOnce(pack, [held]);
});

it('a reboot stops a job, so the same line packs the rest', async () => {
  using person = await HeldSeries.create(openTerminal());
  await person.hold(toLine(pack));
  await person.reboot();

  expect(await person.finish(toLine(pack))).toMatchObject({ code: 0 });

  expect((await person.run(`das job ${person.firstJob}`)).stdout).toMatch(new RegExp(`cancelled[^]*${interrupted}`));
  person.expectOnce(pack, [held]);
});

it('a retry fails if the input of a finished item has changed, and its hint gives the result of a loop', async () => {
  const { shell } = openTerminal();
  await shell(`echo old > a; echo b > b; das run '[ {} = a -o -e go ] && cat {}' ::: a b`);
  const refused = await shell('touch go; sleep 1; echo new > a; das retry last');
  expect(refused).toMatchObject({ code: 2, stderr: expect.stringContaining('has changed after the result: a') });

  await shell(/(?<= run: ).*das run.*/.exec(refused.stderr)![0]);

  expect((await shell(`das run --resume '[ {} = a -o -e go ] && cat {}' ::: a b`)).stdout).toBe('new\nb\n');
});
