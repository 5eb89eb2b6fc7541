import { readdirSync } from 'node:fs';
import process from 'node:process';
import { SystemClock } from '@das/platform';
import { findPython } from '@das/sandbox';
import { FakeClock } from '@das/testing';
import { createTestFolder } from '@das/testing/folder';
import { needs } from '@das/testing/run';
import { FakeProcess, type FakeStart, fakeStart } from '../testing/fake-launch.js';
import { openStateFile } from '../protocol/state-file.js';
import { UnsandboxedPool } from './unsandboxed-pool.js';
import { UnsandboxedRuntimes } from './unsandboxed-runtimes.js';

const scripts = {
  python: `
import atexit, multiprocessing.util
multiprocessing.util.get_temp_dir()
atexit.register(lambda: open(FOLDER + '/ended', 'w').close())
def map(item): pass`,
  javascript: `
import { writeFileSync } from 'node:fs';
process.on('exit', () => writeFileSync(FOLDER + '/ended', ''));
export function map() {}`,
};

let start: FakeStart | undefined;
let pool: UnsandboxedPool;
afterEach(async () => {
  await pool?.close();
  await start?.close();
});

async function startIdleWorker(language: keyof typeof scripts, script = scripts[language]) {
  needs('python');
  const clock = new FakeClock();
  const folder = createTestFolder();
  const python = await findPython({
    chosen: undefined,
    path: '/usr/local/bin:/usr/bin',
    uid: undefined,
    clock: new SystemClock(),
  });
  start = await fakeStart(clock, () => new FakeProcess());
  pool = new UnsandboxedPool({ ...start, createStateFile: openStateFile, slots: 1 }, new UnsandboxedRuntimes(python));
  const [path, filename] = language === 'python' ? [python.path, 'job.py'] : [process.execPath, 'job.mjs'];
  const worker = await pool.acquire({
    job: 'a',
    generation: 1,
    language,
    interpreter: { path, folder, variables: { TMPDIR: folder } },
  });
  const text = script.replace('FOLDER', JSON.stringify(folder));
  expect(await worker.runtime.load({ language, filename, text, job: 'a', node: 'n', params: {} })).toBeUndefined();
  pool.release(worker);
  return { worker, clock, folder };
}

it.each([
  ['python', false],
  ['python', true],
  ['javascript', false],
] as const)(
  'runs the exit handlers of an idle %s worker after its job (cancelled: %s)',
  async (language, isCancelled) => {
    const { worker, folder } = await startIdleWorker(language);
    pool.endJob('a', undefined, isCancelled);
    await worker.gone;
    expect(readdirSync(folder)).toEqual(['ended']);
  },
);

it('kills a worker whose exit handler hangs', async () => {
  const { worker, clock } = await startIdleWorker(
    'python',
    `${scripts.python}\nimport signal\natexit.register(signal.pause)`,
  );
  pool.endJob('a');
  clock.advance(2_000);
  expect(await worker.gone).toMatchObject({ signal: 'SIGKILL' });
});
