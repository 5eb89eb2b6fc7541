import type { ClusterClient } from '@das/api-client';
import { type JoinReply, api } from '@das/contracts';
import { formatShellWords } from '@das/kernel';
import type { Env } from '@das/platform/basics';
import pLimit from 'p-limit';
import type { Caller, HostView, Master } from '../control-socket.js';
import type { LinkState } from '../core/connection.js';
import { type Wish, chooseSlots, planConnection } from '../core/host-rules.js';
import { Obstacle } from '../core/obstacles.js';
import type { Enrolment } from '../link.js';
import { admit, findNode, isOverSsh } from './admission.js';
import { type LinkOptions, HostLink, toObstacle } from './host-link.js';
import type { HostRecord } from './host-records.js';
import { HostReporter } from './host-reporter.js';

/** The parts that all hosts of a supervisor share. */
export interface Surroundings extends Pick<LinkOptions, 'logins' | 'uploads' | 'clock' | 'openTunnel'> {
  readonly client: ClusterClient;
  /** Writes the records of all hosts. */
  readonly save: () => Promise<void>;
  readonly onChange: (host: Host) => void;
}

const off: LinkState = { state: 'off' };

/** One host: its record, its link, and its node in the cluster. The commands that concern it run one after the other. */
export class Host {
  #state = off;
  #link: HostLink | undefined;
  #env: Env = {};
  /** Whether the host may join although the cluster does not list it. Only a command that names the host undoes a removal. */
  #mayJoin = false;
  #isStopped = false;
  /** Whether the current link has never had a ready node. Otherwise the host counts as lost after a failure, and jobs wait for it. */
  #isStarting = false;
  readonly #reporter: HostReporter;
  readonly #enqueue = pLimit(1);

  constructor(
    readonly record: HostRecord,
    private readonly parts: Surroundings,
  ) {
    this.#reporter = new HostReporter(parts.client, record.name);
    const { cause, hint } = record.refusal ?? {};
    if (cause !== undefined) this.#state = { ...off, state: 'failed', obstacle: new Obstacle('refused', cause, hint) };
  }

  get view(): HostView {
    const { name, login, saved } = this.record;
    const { obstacle, ...state } = this.#state;
    const explained = obstacle && { cause: obstacle.message, hint: obstacle.hint };
    return { name, login, isSaved: saved !== undefined, ...state, obstacle: explained, warnings: [] };
  }

  get master(): Master | undefined {
    return this.#link?.master;
  }

  /** Starts a login if the wish needs one. Returns warnings for the command. @throws the errors of the client and of the file system. */
  connect(wish: Wish, caller: Pick<Caller, 'cwd'> & { readonly env: Env }): Promise<string[]> {
    return this.#enqueue(async () => {
      const { record } = this;
      const { state, obstacle, slots: running } = this.#state;
      this.#env = caller.env;
      if (this.#isStopped) return [];
      if (wish.isNamed) await this.#record(wish, caller);
      const planned = record.slots;
      const slots = chooseSlots(
        { planned, running, saved: record.saved?.slots, isSaved: record.saved !== undefined },
        wish,
      );
      const plan = planConnection({ state, obstacle: obstacle?.kind, hasOtherSlots: slots !== planned }, wish);
      if (plan === 'keep') return [];
      if (plan === 'refuse' || (plan === 'startIfIdle' && (await this.#isBusy())))
        return wish.isNamed ? ['it keeps its number of slots, because it has unfinished items'] : [];
      await this.#link?.stop();
      record.slots = slots;
      this.#mayJoin = wish.isNamed || record.enrolment === undefined;
      await this.#start(slots);
      return [];
    });
  }

  /** Stops the node. Never rejects. */
  stop(): Promise<void> {
    this.#isStopped = true;
    return this.#enqueue(() => this.#disconnect());
  }

  /** Revokes the node, and deletes its files on the host. Returns warnings. @throws the errors of the client. */
  remove(env: Env, signal: AbortSignal): Promise<string[]> {
    return this.#enqueue(async () => {
      const { client } = this.parts;
      await this.#disconnect();
      const { name: node, hasFiles } = this.record;
      const revoked = isOverSsh(await findNode(client, node)) ? await client.call(api.removeNode, { node }) : undefined;
      this.record.saved = undefined;
      this.record.enrolment = undefined;
      this.#setState({ ...off, state: 'failed', obstacle: this.#explainRemoval() });
      await this.parts.save();
      const obstacle = hasFiles ? await this.#deleteFiles(env, signal).catch(toObstacle) : undefined;
      const left = `its files remain, because ${obstacle?.message}; to delete them, repeat this command later`;
      return [...(revoked?.warnings ?? []), ...(obstacle ? [left] : [])];
    });
  }

  async #deleteFiles(env: Env, signal: AbortSignal): Promise<undefined> {
    const { ssh, dialogue } = await this.parts.logins.open(this.record, env, signal);
    await dialogue.ask('remove').finally(() => ssh.close());
    this.record.hasFiles = false;
  }

  /** The leader must forget an earlier failure before the command submits its job. */
  async #start(slots: number | undefined): Promise<void> {
    const reported = this.#reporter.send({ state: 'starting' });
    this.#isStarting = true;
    this.#link = this.#createLink(slots);
    await reported;
  }

  async #disconnect(): Promise<void> {
    await this.#link?.stop();
    this.#link = undefined;
    this.#setState(off);
  }

  /** Keeps the settings of a command that names the host. They take effect at the next login. */
  async #record({ saves, slots }: Wish, { env, cwd }: { env: Env; cwd: string }): Promise<void> {
    const { record } = this;
    const before = JSON.stringify(record);
    const { DAS_SSH_FOLDER: folder = record.folder, DAS_SSH_SETUP: setup = record.setup } = env;
    if (folder !== record.folder && record.enrolment)
      throw new Error(`${record.name} has its files in another folder; run \`das node remove ${record.name}\` first`);
    const becomesSaved = saves && record.saved === undefined;
    Object.assign(
      record,
      { folder, setup, refusal: undefined },
      (saves || !record.saved) && { cwd },
      saves && { saved: { slots } },
    );
    if (JSON.stringify(record) !== before || !record.hasFiles) await this.parts.save();
    // A running node gets its new permit without a restart.
    if (becomesSaved && record.enrolment) await this.#admit({ ...record.enrolment, clock: this.parts.clock.now() });
  }

  async #isBusy(): Promise<boolean> {
    const { running = 0, queued = 0 } = (await findNode(this.parts.client, this.record.name)) ?? {};
    return running + queued > 0;
  }

  #createLink(slots: number | undefined): HostLink {
    const { record, parts } = this;
    return new HostLink({
      ...parts,
      record,
      slots,
      getEnv: () => this.#env,
      enrol: (enrolment) => this.#enrol(enrolment),
      onLogin: async () => {
        if (record.hasFiles) return;
        record.hasFiles = true;
        await parts.save();
      },
      onDeath: () => void this.#reporter.send({ state: 'died' }),
      onState: (state) => this.#setState(state),
    });
  }

  async #enrol(enrolment: Enrolment): Promise<JoinReply | undefined> {
    // An operator has removed the node through the API. A new key must not undo that.
    if (!this.#mayJoin && !(await findNode(this.parts.client, this.record.name))) throw this.#explainRemoval();
    const reply = await this.#admit(enrolment);
    if (reply === undefined) return undefined;
    this.record.enrolment = enrolment;
    this.#mayJoin = false;
    await this.parts.save();
    return reply;
  }

  #explainRemoval(): Obstacle {
    const hint = `to use it again, name it with -S, or run das node add ${formatShellWords([this.record.login])}`;
    return new Obstacle('refused', 'it was removed from the cluster', hint);
  }

  #admit(enrolment: Enrolment): Promise<JoinReply | undefined> {
    const { name, saved } = this.record;
    return admit(this.parts.client, { ...enrolment, name, isReserved: saved === undefined });
  }

  #setState(state: LinkState): void {
    const isNews = JSON.stringify(state) !== JSON.stringify(this.#state) || state.obstacle !== this.#state.obstacle;
    this.#state = state;
    if (state.state === 'ready') {
      this.#mayJoin = false;
      this.#isStarting = false;
    }
    if (state.state === 'failed' && state.obstacle) this.#recordFailure(state.obstacle);
    if (isNews) this.parts.onChange(this);
  }

  #recordFailure({ kind, message: cause, hint }: Obstacle): void {
    if (this.#isStarting) void this.#reporter.send({ state: 'failed', reason: cause });
    // A mistyped host must not stay in all later jobs.
    if (!this.record.enrolment) this.record.saved = undefined;
    if (kind === 'refused') this.record.refusal = { cause, hint };
    // After a failed write, the next start only tries once more.
    this.parts.save().catch(() => undefined);
  }
}
