// @tier ci
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { createTestFolder } from '@das/testing/folder';
import { runDas } from '../support/command-line.js';
import { clusterForTests, shared, until, writeFiles } from '../support/harness.js';

/** Each `split` creates the file `begun`, and never ends by itself. Its `finally` block creates the file `cleaned`. */
const python = (head: string, body: string): string => `import asyncio, pathlib, time
def map(item): return item
${head} split():
    try:
        pathlib.Path("begun").touch()
        ${body}
    finally:
        pathlib.Path("cleaned").touch()
`;

const javascript = `import das from 'das';
import { writeFileSync } from 'node:fs';
import { setTimeout } from 'node:timers/promises';
export const map = (item) => item;
export async function* split() {
  try {
    writeFileSync('begun', '');
    yield await setTimeout(1e9, 1, { signal: das.signal });
  } finally {
    writeFileSync('cleaned', '');
  }
}
`;

describe('a split that is stopped', () => {
  const running = clusterForTests(shared.twoNodes);

  it.each([
    ['a function that waits', 'job.py', python('def', 'time.sleep(1e6)')],
    ['a generator that yields without end', 'job.py', python('def', 'while True: yield "x" * 1000; time.sleep(0.001)')],
    ['an asynchronous generator', 'job.py', python('async def', 'yield await asyncio.sleep(1e6)')],
    ['JavaScript', 'job.mjs', javascript],
  ])('runs its finally block after a cancellation: %s', async (_, name, text) => {
    const folder = createTestFolder();
    await writeFiles(folder, { [name]: text });
    const { stdout } = await runDas(running, folder, 'run', name, '--detach');
    await until('split runs', async () => existsSync(join(folder, 'begun')));
    await runDas(running, folder, 'cancel', stdout.trim());
    await until('split has cleaned up', async () => existsSync(join(folder, 'cleaned')));
  });

  it('fails at its timeout, even if it then returns normally', async () => {
    const folder = createTestFolder();
    const text = `import time
def map(item): return item
def split():
    yield 1
    try: time.sleep(1e6)
    except BaseException: pass
`;
    await writeFiles(folder, { 'job.py': text });
    const ended = await runDas(running, folder, 'run', 'job.py', '--set', 'progress-timeout=1s', '--retries', '1');
    expect(ended).toMatchObject({ code: 1, stderr: expect.stringContaining('progress') });
  });
});
