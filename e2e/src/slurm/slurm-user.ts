import type { NodeView } from '@das/contracts';
import { parseLines, until, writeFiles } from '../support/harness.js';
import { type Terminal, machineForTests } from '../pages/machine.js';
import { startSlurm, stopSlurm } from './slurm-site.js';

/** Each item waits until the file `gate` names its node or `all`, so the test decides when the job can end. */
const gated = `import time, das
def map(n):
    while not any(word in (das.node, 'all') for word in open(das.params['gate']).read().split()):
        if das.cancelled(): return 'cut short'
        time.sleep(0.05)
    return {'n': n, 'node': das.node}
`;

/**
 * Runs its arguments as on a login node that has neither namespaces nor Landlock. A seccomp filter fails `unshare`, `clone3`,
 * `landlock_create_ruleset`, and `clone` with CLONE_NEWUSER.
 */
export const restricted = `import ctypes, os, struct, sys
clone, unshare = {'x86_64': (56, 272), 'aarch64': (220, 97)}[os.uname().machine]
load, equals, has_bit, reply = 0x20, 0x15, 0x45, 0x06
rules = [(load, 0, 0, 0), (equals, 5, 0, unshare), (equals, 4, 0, 435), (equals, 3, 0, 444), (equals, 0, 3, clone),
    (load, 0, 0, 16), (has_bit, 0, 1, 0x10000000), (reply, 0, 0, 0x50000 | 38), (reply, 0, 0, 0x7FFF0000)]
code = ctypes.create_string_buffer(b''.join(struct.pack('HBBI', *rule) for rule in rules))
prctl = ctypes.CDLL(None).prctl
assert prctl(38, 1, 0, 0, 0) == 0 and prctl(22, 2, struct.pack('HP', len(rules), ctypes.addressof(code))) == 0
os.execvp(sys.argv[1], sys.argv[1:])
`;

/** A user with Slurm, and a cluster without slots on a login node that can create no sandbox. The constructor adds the hooks that start and stop both. */
export class SlurmUser {
  terminal!: Terminal;

  constructor() {
    afterAll(() => stopSlurm(this.terminal));
    const openTerminal = machineForTests(
      `cat > ~/restricted.py <<'END'\n${restricted}END
      DAS_SLOTS=0 DAS_TLS=on python3 ~/restricted.py das up --detach &> ~/started`,
    );
    beforeAll(async () => {
      this.terminal = openTerminal();
      await writeFiles(this.terminal.folder, { 'gated.py': gated });
      await this.run('mkdir shared tmp; DAS_SLOTS=0 DAS_GPUS=none');
      await startSlurm(this.terminal);
    });
  }

  /** Resolves with the output of a shell line. @throws Error if the line fails. */
  readonly run = async (line: string): Promise<string> => {
    const { code, stdout, stderr } = await this.terminal.shell(line);
    if (code !== 0) throw new Error(`${line}: ${stdout}${stderr}`);
    return stdout.trim();
  };

  /** Runs a line that a test repeats. Without the pause, the starts of `das` would occupy a core. */
  readonly #poll = (line: string): Promise<string> => this.run(`sleep 1; ${line}`);

  readonly waitFor = (line: string, pattern: RegExp): Promise<boolean> =>
    until(`${line} prints ${pattern}`, async () => pattern.test(await this.#poll(line)));

  readonly listWorkers = async (): Promise<NodeView[]> =>
    (JSON.parse(await this.#poll('das nodes --json')) as { nodes: NodeView[] }).nodes.slice(1);

  readonly waitForBusyWorkers = (count: number): Promise<NodeView[]> =>
    until(`${count} nodes run items`, async () => {
      const busy = (await this.listWorkers()).filter(({ running }) => running > 0);
      return busy.length === count && busy;
    });

  /** Resolves with the ID of the allocator. */
  readonly addAllocator = async (words: string): Promise<string> => {
    const setup = '--setup "export DAS_ALLOW_READ=$PWD/shared TMPDIR=$PWD/tmp DAS_LABELS=site=test"';
    const line = `das alloc add slurm --json --time-limit 10m --idle-exit 10s ${setup} ${words}`;
    return (JSON.parse(await this.run(line)) as { id: string }).id;
  };

  /** Submits a job whose items wait for the gate. Resolves with its ID. */
  readonly submit = (words: string): Promise<string> =>
    this.run(
      `: > shared/gate; das run gated.py --detach --read shared --param gate=$PWD/shared/gate --retries 1 ${words}`,
    );

  /** Opens the gate, and resolves with the results. */
  readonly finish = async (job: string) =>
    parseLines<{ n: number; node: string }>(await this.run(`echo all > shared/gate; das results ${job}`));

  readonly expectNothingLeft = async (): Promise<void> => {
    await this.waitFor('squeue -h', /^$/);
    expect(await this.listWorkers()).toEqual([]);
    expect(await this.run('ls tmp')).toBe('');
  };
}
