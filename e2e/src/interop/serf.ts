import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { findProgram } from '@das/platform/basics';
import { freePort } from '@das/embedded-servers';
import { LineProcess, type Waiting } from './line-process.mjs';

const run = promisify(execFile);

interface SerfOptions {
  readonly name: string;
  readonly bind: string;
  /** The encryption key as hexadecimal text. */
  readonly key?: string | undefined;
}

interface SerfMember {
  readonly name: string;
}

/** A Serf agent from the Debian package, in its own process. Its events are the lines of its log. */
export class SerfAgent extends LineProcess {
  private constructor(
    command: readonly string[],
    private readonly options: SerfOptions,
    readonly address: string,
    private readonly rpc: string,
  ) {
    super(options.name, command, (line) => ({ text: line.trim() }));
  }

  /** Starts an agent and resolves when it accepts commands. */
  static async start(options: SerfOptions): Promise<SerfAgent> {
    const { name, bind, key } = options;
    const address = `${bind}:${await freePort(bind)}`;
    const rpc = `${bind}:${await freePort(bind)}`;
    const command = [
      findProgram('serf')!,
      'agent',
      '-log-level=debug',
      `-node=${name}`,
      `-bind=${address}`,
      `-rpc-addr=${rpc}`,
      '-profile=lan',
      ...(key === undefined ? [] : [`-encrypt=${Buffer.from(key, 'hex').toString('base64')}`]),
    ];
    const agent = new SerfAgent(command, options, address, rpc);
    try {
      await agent.waitForLog(/agent: joined|Serf agent running/);
      return agent;
    } catch (error) {
      await agent.kill();
      throw error;
    }
  }

  /** Runs a command of `serf` for this agent. Resolves with the output. */
  async command(name: string, ...args: string[]): Promise<string> {
    const { stdout } = await run(findProgram('serf')!, [name, `-rpc-addr=${this.rpc}`, ...args]);
    return stdout;
  }

  async members(): Promise<SerfMember[]> {
    const { members } = JSON.parse(await this.command('members', '-format=json')) as { members: SerfMember[] };
    return members;
  }

  waitForLog(pattern: RegExp, waiting?: Waiting): Promise<{ readonly text: string }> {
    return this.until(String(pattern), ({ text }) => pattern.test(text), waiting);
  }
}
