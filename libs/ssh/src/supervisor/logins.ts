import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { Clock } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';
import { type Env, createId } from '@das/platform/basics';
import pLimit from 'p-limit';
import type { Prompt } from '../control-socket.js';
import { explainPrompt } from '../core/obstacles.js';
import { type Target, parseLogin } from '../core/targets.js';
import { Dialogue } from './dialogue.js';
import type { HostRecord } from './host-records.js';
import { SshProcess } from './ssh-process.js';

/** `Match exec` in ~/.ssh/config can run any program (ms). */
const readMs = 5_000;

/**
 * Returns the target with AES-GCM as its first cipher, if the configuration of the person permits that cipher. With the AES instructions
 * of a processor, it is several times faster than ChaCha20, the default of OpenSSH. Never rejects: the login reports a fault of ssh.
 */
async function preferFastCipher(target: Target, { env, cwd }: { env: Env; cwd: string }): Promise<Target> {
  const [program = '', ...own] = target.command;
  const reading = promisify(execFile)(program, [...own, '-G', '--', target.destination], { env, cwd, timeout: readMs });
  const { stdout } = await reading.catch(() => ({ stdout: '' }));
  const permitted = /^ciphers (\S+)$/m.exec(stdout)?.[1]?.split(',') ?? [];
  const fast = permitted.filter((cipher) => cipher.includes('-gcm@'));
  if (fast.length === 0) return target;
  return { ...target, command: [...target.command, '-o', `Ciphers=${[...new Set([...fast, ...permitted])].join()}`] };
}

/** A shared jump host begins to drop connections at 10 open logins (MaxStartups in sshd_config(5)). */
const loginsMax = 8;

type Question = Pick<Prompt, 'text' | 'style'>;

interface Options {
  readonly cluster: string;
  /** The folder of the control socket. */
  readonly folder: string;
  readonly clock: Clock;
  /** Passes a prompt to a command. Returns undefined if no command answers. */
  readonly ask: (host: string, question: Question, signal: AbortSignal) => Promise<string | undefined>;
}

/** A shell on a host, which runs scripts/boot.sh. */
export interface Login {
  readonly ssh: SshProcess;
  readonly dialogue: Dialogue;
  /** The facts that the script has found. */
  readonly hello: string;
}

/** Starts ssh, and passes its prompts on. */
export class Logins {
  readonly #limit = pLimit(loginsMax);
  readonly #byTicket = new Map<string, Omit<Login, 'hello'> & { readonly name: string }>();

  constructor(private readonly options: Options) {}

  /** Logs in with the variables of a command. The signal ends ssh, also later. @throws Obstacle; no process is left then. */
  open(record: HostRecord, env: Env, signal: AbortSignal): Promise<Login> {
    return this.#limit(async () => {
      const { cluster, clock } = this.options;
      const [target, ticket] = [parseLogin(record.login, 'HOST'), createId()];
      const tuned = await preferFastCipher(target, { env, cwd: record.cwd });
      signal.throwIfAborted();
      const ssh = new SshProcess(tuned, { env: this.#addAskpass(env, ticket), cwd: record.cwd }, clock);
      const dialogue = new Dialogue(ssh, target, clock);
      const close = (): void => void ssh.close();
      signal.addEventListener('abort', close);
      void ssh.ended.then(() => signal.removeEventListener('abort', close));
      this.#byTicket.set(ticket, { ssh, dialogue, name: record.name });
      try {
        const hello = await dialogue.greet({
          NODE: `${cluster}-${record.name}`,
          FOLDER: record.folder,
          SETUP: record.setup,
        });
        return { ssh, dialogue, hello };
      } catch (thrown) {
        await ssh.close();
        throw thrown;
      } finally {
        this.#byTicket.delete(ticket);
      }
    });
  }

  /** Returns the answer to a prompt of the ssh with this ticket. The signal means that ssh has withdrawn the prompt. */
  async answer(ticket: string, question: Question, signal: AbortSignal): Promise<string | undefined> {
    const login = this.#byTicket.get(ticket);
    const answer = await login?.dialogue.waitForPerson(this.options.ask(login.name, question, signal));
    if (login === undefined || answer !== undefined || signal.aborted || question.style === 'none') return answer;
    // Without an answer, ssh would try an empty password, which counts as a refused login.
    login.dialogue.fail(explainPrompt(question.text));
    await login.ssh.close();
    return undefined;
  }

  #addAskpass(env: Env, ticket: string): Env {
    return {
      ...env,
      SSH_ASKPASS: locateFile('libs/ssh/scripts/askpass'),
      SSH_ASKPASS_REQUIRE: 'force',
      // Before version 8.4, ssh asks the program only if this variable is set.
      DISPLAY: env['DISPLAY'] || 'none',
      DAS_ASKPASS_NODE_JS: process.execPath,
      DAS_ASKPASS_FOLDER: this.options.folder,
      DAS_ASKPASS_TICKET: ticket,
    };
  }
}
