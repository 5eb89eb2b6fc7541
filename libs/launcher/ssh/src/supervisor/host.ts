import type { ClusterClient } from '@das/api-client';
import { type JoinReply, api, formatList } from '@das/contracts';
import { formatShellWords } from '@das/kernel';
import type { Env } from '@das/platform/basics';
import pLimit from 'p-limit';
import type { Caller, HostView, Master } from '../control-socket.js';
import type { LinkState } from '../core/connection.js';
import {
  type StartSettings,
  type HostDemand,
  chooseSlots,
  listChangedSettings,
  planConnection,
  waitForLinkMs,
} from '../core/host-rules.js';
import { Obstacle } from '../core/obstacles.js';
import type { Enrolment } from '../link.js';
import { admit, findNode, isOverSsh } from './admission.js';
import { type LinkOptions, HostLink, toObstacle } from './host-link.js';
import type { HostRecord } from './host-records.js';
import { HostReporter } from './host-reporter.js';
import { isBusy, listJobsOf } from './host-use.js';

/** The parts that all hosts of a supervisor share. */
export interface HostDependencies extends Pick<LinkOptions, 'logins' | 'uploads' | 'clock' | 'openTunnel'> {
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
  /** The value of `DAS_SSH_IDLE_MS`. Unlike the settings in the record, it lasts only as long as the link. */
  #idleMs = '';
  /** Whether the host may join although the cluster does not list it. Only a command that names the host undoes a removal. */
  #mayJoin = false;
  #isStopped = false;
  /** Whether the current link has never had a ready node. Otherwise the host counts as lost after a failure, and jobs wait for it. */
  #isStarting = false;
  readonly #reporter: HostReporter;
  readonly #enqueue = pLimit(1);

  constructor(
    readonly record: HostRecord,
    private readonly parts: HostDependencies,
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

  /**
   * Starts a login if the wish needs one. Returns warnings for the command.
   * @throws Error if the command changes a setting that cannot take effect; the errors of the client and of the file system.
   */
  connect(demand: HostDemand, caller: Pick<Caller, 'cwd'> & { readonly env: Env }): Promise<string[]> {
    return this.#enqueue(async () => {
      const { record } = this;
      this.#env = caller.env;
      if (this.#isStopped) return [];
      if (!this.#isConnected) this.#idleMs = caller.env['DAS_SSH_IDLE_MS'] ?? '';
      const changed = listChangedSettings(this.#settings, caller.env);
      // A variable that the person has exported for one host must not change all saved ones.
      const mayChange = demand.isNamed || demand.isOfJob === true;
      const changes = mayChange && changed.length > 0;
      if (changes) await this.#changeSettings(changed, caller.env);
      if (demand.isNamed) await this.#record(demand, caller.cwd);
      const warnings = await this.#startIfNeeded(demand, changes);
      if (mayChange || changed.length === 0) return warnings;
      return [
        ...warnings,
        `it ignores ${formatList(changed)} unless you name it: -S ${formatShellWords([record.login])}`,
      ];
    });
  }

  /** Stops the node. Never rejects. */
  stop(interrupt?: AbortSignal): Promise<void> {
    this.#isStopped = true;
    return this.#enqueue(() => this.#disconnect(interrupt));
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
    const { ssh, session } = await this.parts.logins.open(this.record, env, signal);
    await session.ask('remove').finally(() => ssh.close());
    this.record.hasFiles = false;
  }

  /** The leader must forget an earlier failure before the command submits its job. */
  async #start(slots: number | undefined): Promise<void> {
    const reported = this.#reporter.send({ state: 'starting' });
    this.#isStarting = true;
    this.#link = this.#createLink(slots);
    await reported;
  }

  async #disconnect(interrupt?: AbortSignal): Promise<void> {
    await this.#link?.stop(interrupt);
    this.#link = undefined;
    this.#setState(off);
  }

  /** With `hasOtherSettings`, no job uses the host. Returns warnings. */
  async #startIfNeeded(demand: HostDemand, hasOtherSettings: boolean): Promise<string[]> {
    const { record, parts } = this;
    const { state, obstacle, slots: running } = this.#state;
    const planned = record.slots;
    const slots = chooseSlots(
      { planned, running, saved: record.saved?.slots, isSaved: record.saved !== undefined },
      demand,
    );
    const hasOtherPlan = hasOtherSettings || slots !== planned;
    const plan = planConnection({ state, obstacle: obstacle?.kind, hasOtherPlan }, demand);
    if (plan === 'keep') return [];
    if (!hasOtherSettings && (plan === 'refuse' || (plan === 'startIfIdle' && (await isBusy(parts, record)))))
      return demand.isNamed ? ['it keeps its number of slots, because it has unfinished items'] : [];
    await this.#link?.stop();
    record.slots = slots;
    this.#mayJoin = demand.isNamed || record.enrolment === undefined;
    await this.#start(slots);
    return [];
  }

  get #isConnected(): boolean {
    return this.#state.state !== 'off' && this.#state.state !== 'failed';
  }

  get #settings(): StartSettings {
    return { DAS_SSH_FOLDER: this.record.folder, DAS_SSH_SETUP: this.record.setup, DAS_SSH_IDLE_MS: this.#idleMs };
  }

  /** Keeps the settings for the next start of the node. @throws Error if the node cannot restart with them. */
  async #changeSettings(changed: readonly string[], env: Env): Promise<void> {
    const { record, parts } = this;
    const { DAS_SSH_FOLDER: folder = record.folder, DAS_SSH_SETUP: setup = record.setup } = env;
    if (folder !== record.folder && record.enrolment)
      throw new Error(`${record.name} has its files in another folder; run \`das node remove ${record.name}\` first`);
    // Even between two of its items, a job must not change its environment.
    const [job] = this.#isConnected ? await listJobsOf(parts.client, record) : [];
    if (job !== undefined)
      throw new Error(
        `${record.name} must restart for the new ${formatList(changed)}, but job ${job} still uses it; wait for that job, or run \`das cancel ${job}\``,
      );
    Object.assign(record, { folder, setup });
    this.#idleMs = env['DAS_SSH_IDLE_MS'] ?? this.#idleMs;
    await parts.save();
  }

  /** Keeps the wish of a command that names the host. */
  async #record({ saves, slots }: HostDemand, cwd: string): Promise<void> {
    const { record } = this;
    const before = JSON.stringify(record);
    const becomesSaved = saves && record.saved === undefined;
    Object.assign(record, { refusal: undefined }, (saves || !record.saved) && { cwd }, saves && { saved: { slots } });
    if (JSON.stringify(record) !== before || !record.hasFiles) await this.parts.save();
    // A running node gets its new permit without a restart.
    if (becomesSaved && record.enrolment) await this.#admit({ ...record.enrolment, clock: this.parts.clock.now() });
  }

  #createLink(slots: number | undefined): HostLink {
    const { record, parts } = this;
    return new HostLink({
      ...parts,
      record,
      slots,
      idleMs: Number(this.#idleMs) || waitForLinkMs.idle,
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
    const isStateChange =
      JSON.stringify(state) !== JSON.stringify(this.#state) || state.obstacle !== this.#state.obstacle;
    this.#state = state;
    if (state.state === 'ready') {
      this.#mayJoin = false;
      this.#isStarting = false;
    }
    if (state.state === 'failed' && state.obstacle) this.#recordFailure(state.obstacle);
    if (isStateChange) this.parts.onChange(this);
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
