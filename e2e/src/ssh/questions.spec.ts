// @tier release
import { needs } from '@das/testing/run';
import { until } from '../support/harness.js';
import { HeldItems, hold } from './held-items.js';
import { SshSite } from './site.js';

needs('tmux');
const site = new SshSite({ servers: ['lab1'] });

const prompt = String.raw`Allow it\? \[y/a/N\]`;
const hint = /note: lab1 cannot run some items[^]*~\/\.config\/das\/include[^]*--include ~\/\.toolrc/;
/** An item waits only after it has read all its files. So an item that waits on the host has got them. */
const run = `das run -S 1/lab1 'sh tool {} >{}.out; ${hold} echo done{}'`;
const items = '::: 1 2 3 4 5 6';
let held: HeldItems;

const tmux = (words: string) => site.laptop.run(`LANG=C.UTF-8 tmux -S ~/socket ${words}`);
const readScreen = () => tmux('capture-pane -p -J -S -');
const waitFor = (pattern: RegExp) =>
  until(`the terminal shows ${pattern}`, async () => pattern.test(await readScreen()), 180_000);
const waitForQuestion = (place: string) => waitFor(new RegExp(String.raw`\n  ${place}\n(.*\n){4,6}${prompt}$`));
const waitForHost = () => until('an item waits on lab1', async () => held.list(site.getServer('lab1')).length > 0);

async function type(line: string): Promise<void> {
  await site.laptop.run(`cat >keys <<'END'\n${line}\nEND`);
  await tmux(String.raw`load-buffer keys \; paste-buffer`);
}

/** Lets the job end, and returns the screen. */
async function finish(): Promise<string> {
  await held.releaseUntil(waitFor(/exit \d+/));
  expect(await site.laptop.run('cat project/*.out | xargs; rm project/*.out')).toBe('rc 1 rc 2 rc 3 rc 4 rc 5 rc 6');
  const screen = await readScreen();
  expect(screen).toContain('exit 0');
  return screen;
}

async function finishWithoutGrant(): Promise<string> {
  const screen = await finish();
  expect(held.runs.filter(({ machine }) => machine === 'lab1')).toEqual([]);
  expect((await site.laptop.shell('cat .config/das/include')).stdout).toBe('');
  return screen;
}

beforeEach(async () => {
  held = new HeldItems([site.laptop, site.getServer('lab1')]);
  await site.laptop.run(`umask 022; mkdir -p project db; rm -f .config/das/include; echo rc >.toolrc; echo >db/index
    for n in 1 2 3 4 5 6; do echo $n >db/$n; done; echo 'cat ~/.toolrc ~/db/index ~/db/$1' >project/tool`);
  await tmux('new-session -d -x 80 -y 24 -c ~/project bash --norc');
});
// A server that exits would race with the next session.
afterEach(() => tmux(String.raw`set -s exit-empty off \; kill-session`));

it('the host helps in the first run after the answers, and after "always" the next job asks nothing', async () => {
  await type(`${run} ${items}; echo exit $?`);
  for (const place of ['~/.toolrc', '~/db/index', '~/db']) {
    await waitForQuestion(place);
    await type('a');
  }
  await waitForHost();
  const first = await finish();
  expect(first).toMatch(/lab1 [1-5]\)|\(lab1 [1-5]/);
  expect(first).not.toContain('--include');

  await tmux(String.raw`send-keys -R \; clear-history`);
  await type(`${run} ${items}; echo exit $?`);
  await waitForHost();
  expect(await finish()).not.toMatch(/needs to read|--include/);
}, 400_000);

it('earlier keys are no answer, and earlier output cannot hide the question', async () => {
  const conceal = String.raw`printf '\e[8m\e(0HIDDEN\n'`;
  await type(`until [ -e go ]; do sleep 0.1; done; ${conceal}; ${run} ${items}; echo exit $?`);
  await tmux('send-keys a Enter a');
  await site.laptop.run('touch project/go');
  await waitForQuestion('~/.toolrc');
  expect(await readScreen()).toContain('was discarded');
  const styled = await tmux('capture-pane -p -e');
  const before = styled.slice(0, styled.indexOf('needs to read'));
  const concealedAt = before.lastIndexOf('\x1b[8m');
  expect(concealedAt).toBeGreaterThanOrEqual(0);
  expect(before.lastIndexOf('\x1b[0m')).toBeGreaterThan(concealedAt);
  await type('');
  await waitFor(hint);
  await finishWithoutGrant();
});

it('a job with piped items ends while its question is open, and prints its output and the hint', async () => {
  await type(`seq 6 | ${run}; echo exit $?`);
  await waitForQuestion('~/.toolrc');
  expect(await finishWithoutGrant()).toMatch(/done6[^]*--include ~\/\.toolrc/);
});

it('Ctrl-Z and bg end the question, and the job continues', async () => {
  await type(`${run} ${items}`);
  await waitForQuestion('~/.toolrc');
  await tmux('send-keys C-z');
  await waitFor(/Stopped/);
  await type('bg; wait %1; echo exit $?');
  await waitFor(hint);
  await finishWithoutGrant();
});

it.each([
  ['without a terminal', `setsid -w ${run} ${items} </dev/null 2>&1 | cat`],
  ['in the background', `${run} ${items} & wait $!`],
  ['in the background of a script', `sh -c "${run} ${items} & wait"`],
  ['with a pipe as its output', `${run} ${items} | cat`],
])('a job %s gets the hint at once, and no question', async (_, line) => {
  await type(`${line}; echo exit $?`);
  await waitFor(hint);
  expect(await finishWithoutGrant()).not.toContain('needs to read');
});

it('a job whose items come from the terminal gets all of them, and no question', async () => {
  await type(`cat | ${run.replace('-S', '--follow -S')}; echo exit $?`);
  await waitFor(/exit \$\?/);
  await type('1\n2\n3\n4\n5');
  await waitFor(hint);
  await tmux('send-keys 6 Enter C-d');
  expect(await finishWithoutGrant()).not.toContain('needs to read');
});

it('a job without local slots runs all its items after "yes", which is not saved', async () => {
  await type(`${run.replace('-S ', '--include ~/db -S 0/:,')} ${items}; echo exit $?`);
  await waitForQuestion('~/.toolrc');
  await type('y');
  await finish();
  expect((await site.laptop.shell('cat .config/das/include')).stdout).toBe('');
});

it('a host with its own programs works without a private file after the answer "always"', async () => {
  await site.laptop.run('mkdir app; echo KEY=1 >app/.env');
  await type('cd ~/app; das run --host-programs -S 0/:,1/lab1 echo item ::: 1; echo exit $?');
  await waitFor(/private paths:\n {2}\.env\n(.*\n)+Run without them\? \[y\/a\/N\]$/);

  await type('a');

  await waitFor(/item 1\n[^]*exit 0/);
  expect(await site.laptop.run('cat app/.dasignore')).toBe('/.env');
}, 300_000);
