import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { type Clock, succeeds } from '@das/kernel';
import { locateFile } from '@das/kernel/installation';
import { type Env, createId } from '@das/platform/basics';
import pLimit from 'p-limit';
import type { Master, Prompt } from '../control-socket.js';
import { explainPrompt } from '../core/obstacles.js';
import { parseLogin } from '../core/targets.js';
import { BootScriptSession } from './boot-script-session.js';
import type { HostRecord } from './host-records.js';
import { SshProcess } from './ssh-process.js';
import { isMasterFault, tuneLogin } from './tune-login.js';

/** A shared jump host begins to drop connections at 10 open logins (MaxStartups in sshd_config(5)). */
const loginsMax = 8;

type Question = Pick<Prompt, 'text' | 'style'>;

interface Options {
  readonly cluster: string;
  /** The folder of the control socket. */
  readonly folder: string;
  /** The folder for the sockets of ssh, as a short path. */
  readonly masterFolder: string;
  readonly clock: Clock;
  /** Passes a prompt to a command. Returns undefined if no command answers. */
  readonly ask: (host: string, question: Question, signal: AbortSignal) => Promise<string | undefined>;
}

/** A shell on a host, which runs scripts/boot.sh. */
export interface Login {
  readonly ssh: SshProcess;
  readonly session: BootScriptSession;
  /** The facts that the script has found. */
  readonly hello: string;
  readonly master: Omit<Master, 'folder'> | undefined;
}

/** Starts ssh, and passes its prompts on. */
export class Logins {
  readonly #limit = pLimit(loginsMax);
  readonly #byTicket = new Map<string, Pick<Login, 'ssh' | 'session'> & { readonly name: string }>();
  #canBeMaster = true;

  constructor(private readonly options: Options) {}

  /** Logs in with the variables of a command. The signal ends ssh, also later. @throws Obstacle; no process is left then. */
  open(record: HostRecord, env: Env, signal: AbortSignal): Promise<Login> {
    return this.#limit(() => this.#logIn(record, env, signal));
  }

  /** Returns the answer to a prompt of the ssh with this ticket. The signal means that ssh has withdrawn the prompt. */
  async answer(ticket: string, question: Question, signal: AbortSignal): Promise<string | undefined> {
    const login = this.#byTicket.get(ticket);
    const answer = await login?.session.waitForPerson(this.options.ask(login.name, question, signal));
    if (login === undefined || answer !== undefined || signal.aborted || question.style === 'none') return answer;
    // Without an answer, ssh would try an empty password, which counts as a refused login.
    login.session.fail(explainPrompt(question.text));
    await login.ssh.close();
    return undefined;
  }

  async #logIn(record: HostRecord, env: Env, signal: AbortSignal): Promise<Login> {
    const { cluster, clock, masterFolder } = this.options;
    const target = parseLogin(record.login, 'HOST');
    const ticket = createId();
    const cwd = existsSync(record.cwd) ? record.cwd : '/';
    const ownPath = this.#canBeMaster ? `${masterFolder}/${createId()}` : undefined;
    const { controlPath: path, ...tuned } = await tuneLogin(target, { env, cwd }, ownPath);
    signal.throwIfAborted();
    const ssh = new SshProcess(tuned, { env: this.#addAskpass(env, ticket), cwd }, clock);
    const session = new BootScriptSession(ssh, target, clock);
    const close = (): void => void ssh.close();
    signal.addEventListener('abort', close);
    void ssh.ended.then(() => signal.removeEventListener('abort', close));
    if (ownPath !== undefined) void ssh.ended.then(() => succeeds(rm(ownPath)));
    this.#byTicket.set(ticket, { ssh, session, name: record.name });
    try {
      const variables = { NODE: `${cluster}-${record.name}`, FOLDER: record.folder, SETUP: record.setup };
      const master = path === undefined ? undefined : { program: target.command[0]!, path };
      return { ssh, session, master, hello: await session.sendBootScript(variables) };
    } catch (thrown) {
      await ssh.close();
      if (ownPath === undefined || !isMasterFault(ssh.errors)) throw thrown;
      this.#canBeMaster = false;
      return await this.#logIn(record, env, signal);
    } finally {
      this.#byTicket.delete(ticket);
    }
  }

  #addAskpass(env: Env, ticket: string): Env {
    return {
      ...env,
      SSH_ASKPASS: locateFile('libs/launcher/ssh/scripts/askpass'),
      SSH_ASKPASS_REQUIRE: 'force',
      // Before version 8.4, ssh asks the program only if this variable is set.
      DISPLAY: env['DISPLAY'] || 'none',
      DAS_ASKPASS_NODE_JS: process.execPath,
      DAS_ASKPASS_FOLDER: this.options.folder,
      DAS_ASKPASS_TICKET: ticket,
    };
  }
}
