import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { freePort } from '@das/supervisor';
import { findProgram } from '@das/platform/basics';
import { until } from '../support/harness.js';
import { LineProcess, type Waiting } from './line-process.mjs';

const run = promisify(execFile);

interface SerfOptions {
  readonly name: string;
  readonly bind: string;
  /** The encryption key as hexadecimal text. */
  readonly key?: string | undefined;
  readonly tags?: Readonly<Record<string, string>>;
}

interface SerfMember {
  readonly name: string;
  readonly addr: string;
  readonly status: 'alive' | 'leaving' | 'left' | 'failed';
  readonly tags: Readonly<Record<string, string>>;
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
    const { name, bind, key, tags = {} } = options;
    const [address, rpc] = [`${bind}:${await freePort(bind)}`, `${bind}:${await freePort(bind)}`];
    const command = [
      findProgram('serf')!,
      'agent',
      '-log-level=debug',
      `-node=${name}`,
      `-bind=${address}`,
      `-rpc-addr=${rpc}`,
      '-profile=lan',
      ...(key === undefined ? [] : [`-encrypt=${Buffer.from(key, 'hex').toString('base64')}`]),
      ...Object.entries(tags).map(([tag, value]) => `-tag=${tag}=${value}`),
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

  async member(name: string): Promise<SerfMember | undefined> {
    return (await this.members()).find((member) => member.name === name);
  }

  /** Waits until the agent reports that a member has this status. @throws Error with the log lines about the member. */
  async holds(name: string, status: SerfMember['status']): Promise<void> {
    let last: string | undefined;
    const look = async (): Promise<boolean> => {
      last = (await this.member(name))?.status;
      return last === status;
    };
    await until(`${name} is ${status}`, look).catch((cause: unknown) => {
      const lines = this.events.map(({ text }) => text).filter((text) => text.includes(name));
      throw new Error(`${this.name} reports ${name} as ${last} instead of ${status}:\n${lines.join('\n')}`, { cause });
    });
  }

  waitForLog(pattern: RegExp, waiting?: Waiting): Promise<{ readonly text: string }> {
    return this.until(String(pattern), ({ text }) => pattern.test(text), waiting);
  }

  /** Waits until the agent has logged this event about a member. */
  saw(
    event: 'Join' | 'Leave' | 'Failed' | 'Update',
    name: string,
    waiting?: Waiting,
  ): Promise<{ readonly text: string }> {
    return this.waitForLog(new RegExp(`EventMember${event}: ${name}\\b`), waiting);
  }
}
