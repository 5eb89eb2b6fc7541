import type { VirtualMachine } from './virtual-machine.js';

/** Notes each start on the disk. Item 2 waits for the file `go`. */
const command =
  'echo {} >>starts; sync starts; while [ {} = 2 -a ! -e go ]; do sleep 2; done; echo {}{} >{}.out; echo {}';

/** Root has no access to a home on NFS. This command opens no session. */
const asBob = 'setpriv --reuid bob';

/** A job of three items in its own folder of bob. It waits in the second item until the test releases it. */
export class HeldJob {
  readonly folder: string;

  constructor(
    private readonly machine: VirtualMachine,
    name: string,
  ) {
    this.folder = `/home/bob/${name}`;
  }

  /** Submits the job with `--detach`, logs out, and resolves with the messages. */
  detach(): Promise<string> {
    return this.#runOnTerminal(`das run --detach -j 1 '${command}' ::: 1 2 3`);
  }

  /** Starts the job under `nohup`, logs out when it waits, and resolves with the messages so far. */
  startWithNohup(): Promise<string> {
    return this.#runOnTerminal(`nohup das run -j 1 '${command}' ::: 1 2 3 >output 2>messages </dev/null &
      echo $! >pid
      until grep -qs 2 starts; do kill -0 $! || { cat messages; exit 1; }; sleep 2; done
      cat messages`);
  }

  async release(): Promise<void> {
    await this.machine.run(`${asBob} touch ${this.folder}/go`, 'root');
  }

  /** Releases the job, and waits for its last file without a login of bob. @throws Error if the cluster has died. */
  async finish(): Promise<void> {
    await this.release();
    await this.machine.waitUntil(`pgrep -u bob nats-server || exit; test -s ${this.folder}/3.out`);
  }

  /** Checks that a line prints the output of a serial loop, and that the files are those of the loop. Resolves with the started items. */
  async expectResult(line: string): Promise<string> {
    const ended = await this.machine.shell(`cd ${this.folder} && ${line} && cat ?.out`);
    expect(ended).toMatchObject({ code: 0, stdout: '1\n2\n3\n11\n22\n33\n' });
    return this.machine.run(`${asBob} xargs -a ${this.folder}/starts`, 'root');
  }

  #runOnTerminal(line: string): Promise<string> {
    return this.machine.run(`mkdir ${this.folder}; cd ${this.folder}\n${line}`, 'bob', ['-tt']);
  }
}
