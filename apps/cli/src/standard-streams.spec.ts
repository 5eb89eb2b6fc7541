import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { createTestFolder } from '@das/testing/folder';

const bundle = join(__dirname, '../../../dist/cli.js');

/** Runs a shell line whose streams are sockets. In it, `program` runs `code` with protected streams. */
function start(line: string, code: string) {
  const text = `require(${JSON.stringify(bundle)}).protectStandardStreams(); ${code}`;
  const env = { PATH: process.env['PATH'], NODE: process.execPath, TEXT: text };
  const words = ['-c', `program() { "$NODE" -e "$TEXT"; }; ${line}`];
  return promisify(execFile)('bash', words, { env, cwd: createTestFolder() });
}

describe.each([
  ['sockets', 'program 2>&1'],
  ['pipes', 'program < <(exec cat 2>&-) 2>&1 | cat'],
  ['named pipes', 'mkfifo in out; cat <&0 > in 2>&- & cat out & program < in &> out'],
])('standard streams that are %s', (_, line) => {
  it('stay blocking, and pass all bytes in their order', async () => {
    const code = `let count = 0;
      process.stdin.on('data', (chunk) => process[count++ % 2 ? 'stdout' : 'stderr'].write(chunk));
      const readFlags = (fd) => parseInt(/flags:\\s(\\d+)/.exec(fs.readFileSync('/proc/self/fdinfo/' + fd))[1], 8);
      process.stdin.on('end', () => console.log([0, 1, 2].map((fd) => readFlags(fd) & fs.constants.O_NONBLOCK).join()));`;
    const input = Array.from({ length: 100_000 }, (__, index) => `${index}\n`).join('');
    const running = start(line, code);
    running.child.stdin?.end(input);
    const { stdout } = await running;
    expect(stdout.startsWith(input)).toBe(true);
    expect(stdout.slice(input.length)).toBe('0,0,0\n');
  });

  it.each(['pause', 'destroy'])('let the process exit after %s, although the input is open', async (method) => {
    const running = start(line, `process.stdin.once('data', () => (process.stdin.${method}(), console.log('read')))`);
    running.child.stdin?.write('a');
    expect((await running).stdout).toBe('read\n');
  });
});

it('a named pipe ends if its writer has left before the start', async () => {
  const line = 'mkfifo in; echo a > in & exec < in; wait; program';
  expect((await start(line, 'process.stdin.pipe(process.stdout)')).stdout).toBe('a\n');
});
