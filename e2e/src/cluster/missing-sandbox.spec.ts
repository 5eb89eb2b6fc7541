// @tier release
import { machineForTests } from '../pages/machine.js';
import { restricted } from '../slurm/slurm-user.js';

const openTerminal = machineForTests(
  `cat > ~/restricted.py <<'END'\n${restricted}END
  DAS_SLOTS=1 python3 ~/restricted.py das up --nodes 1 --detach &> ~/started`,
);
const shell = (line: string) => openTerminal().shell(line);

describe('a node with neither namespaces nor Landlock', () => {
  it('says at its start and in das doctor that it refuses sandbox jobs', async () => {
    const { stdout } = await shell('cat ~/started; das doctor');
    expect(stdout.match(/sandbox jobs are refused/g)).toHaveLength(2);
  });

  it.each([
    ['job.py', 'def map(n): return n + 41'],
    ['job.mjs', 'export const map = (n) => n + 41;'],
  ])('runs %s in the workspace, and does not parse it for a sandbox', async (file, text) => {
    const line = `echo '${text}' > ${file}; das run ${file} --range 1:2`;
    expect(await shell(`${line} --sandbox --detach`)).toMatchObject({
      stdout: '',
      stderr: expect.stringContaining('no sandbox'),
    });
    expect(await shell(line)).toMatchObject({ code: 0, stdout: expect.stringContaining('42') });
  });

  it('runs no command of a sandbox job', async () => {
    expect(await shell('das run --sandbox echo ::: a')).toMatchObject({
      stdout: '',
      stderr: expect.stringContaining('no sandbox'),
    });
  });

  it('ends an item at its time limit, together with its children', async () => {
    const item = `'setsid sleep 6264 & echo $! > {}; wait' ::: pid`;
    const { stdout } = await shell(
      `das run --timeout 2 ${item} || echo failed; tail --pid=$(cat pid) -f /dev/null && echo ended`,
    );
    expect(stdout).toBe('failed\nended\n');
  });
});
