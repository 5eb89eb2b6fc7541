import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { machine } from 'node:os';
import { finishItemsMs } from '@das/contracts';
import { type Clock, DasError, getErrorMessage, withTimeout, type Cancel, startLimitMs } from '@das/kernel';
import { type Env, sleep, unlessAborted } from '@das/platform/basics';
import type { Master } from '../control-socket.js';
import {
  type Connection,
  type ConnectionEvent,
  type ConnectionStep,
  type LinkState,
  describeSlowStep,
  stepConnection,
} from '../core/connection.js';
import { type MountObstacle, Obstacle, adaptMountObstacle, explainSilence } from '../core/obstacles.js';
import { planPreparation } from '../core/probe.js';
import { parseLogin } from '../core/targets.js';
import type { Report } from '../link.js';
import type { HostRecord } from './host-records.js';
import type { Login, Logins } from './logins.js';
import { prepareHost } from './prepare-host.js';
import { type LinkHandlers, LinkServer } from './serve-link.js';
import type { Uploads } from './uploads.js';

/** The supervisor of a node has shorter limits, and reports a better reason (ms). */
const nodeMs = { start: startLimitMs + 30_000, stop: 20_000 };
/** ssh prints its reason after it has closed the link (ms). */
const reasonMs = 500;
/** Time after which a step gets a note (ms). ssh gives up on an unreachable host before, so that one gets no second note. */
const slowStepMs = 40_000;

export interface LinkOptions extends Omit<LinkHandlers, 'onReport'> {
  readonly record: HostRecord;
  readonly slots: number | undefined;
  /** Time for which an idle node waits for a link (ms). */
  readonly idleMs: number;
  /** Returns the variables of the latest command, whose agent may be a newer one. */
  readonly getEnv: () => Env;
  readonly logins: Logins;
  readonly uploads: Uploads;
  readonly clock: Clock;
  readonly onLogin: () => Promise<void>;
  /** Is called if the node has ended while its connection worked. */
  readonly onDeath: () => void;
  readonly onState: (state: LinkState) => void;
}

/** Keeps the node of one host connected, until an obstacle remains or until {@link stop}. */
export class HostLink {
  /** Undefined while the host is not connected. */
  master: Master | undefined;
  readonly #stopped = new AbortController();
  readonly #ended: Promise<void>;
  #server: LinkServer | undefined;
  #isStopping = false;
  #cancelNote: Cancel | undefined;
  #connection: Connection = { kinds: [] };

  constructor(private readonly options: LinkOptions) {
    this.#ended = this.#run();
  }

  /** Stops the node if it can be reached, and ends ssh. Never rejects. With `interrupt`, its running items may finish until that signal. */
  async stop(interrupt?: AbortSignal): Promise<void> {
    this.#isStopping = true;
    const { clock } = this.options;
    const server = this.#server;
    if (server && interrupt?.aborted === false) {
      server.stopNode(true);
      await withTimeout(clock, finishItemsMs, Promise.race([server.closed, once(interrupt, 'abort')]), () => undefined);
    }
    server?.stopNode();
    if (server) await withTimeout(clock, nodeMs.stop, server.closed, () => undefined);
    this.#stopped.abort();
    await this.#ended;
  }

  async #run(): Promise<void> {
    const { clock } = this.options;
    this.#show({ state: 'connecting' });
    while (!this.#isStopping) {
      const obstacle = await this.#connect().catch(toObstacle);
      this.#cancelNote?.();
      if (this.#isStopping) return;
      const { pauseMs } = this.#apply({ kind: 'ended', obstacle });
      if (pauseMs === undefined) return;
      await sleep(clock, pauseMs, this.#stopped.signal);
    }
  }

  /** Returns or throws the reason why the connection has ended. */
  async #connect(): Promise<Obstacle> {
    const { record, slots, idleMs, logins, uploads } = this.options;
    const env = this.options.getEnv();
    // The digest of the build is computed during the login. Its next use reports a failure.
    uploads.findBuild().catch(() => undefined);
    const login = await logins.open(record, env, this.#stopped.signal);
    try {
      this.#apply({ kind: 'loggedIn' });
      await this.options.onLogin();
      const plan = planPreparation(login.hello, { ...parseLogin(record.login, 'HOST'), slots }, machine());
      const progress = { kind: 'progressed', mayLackMount: plan.mayLackMount } as const;
      const onStep = (step?: string, isUpload?: boolean): void =>
        void this.#apply({ ...progress, state: 'preparing', step, isUpload });
      onStep();
      const setupDigest = createHash('sha256').update(record.setup).digest('hex');
      const delivery = { session: login.session, uploads, env, onStep };
      const preparing = prepareHost(delivery, plan.uploads, { name: record.name, slots, idleMs, setupDigest });
      // A download or an archive may serve other hosts, so it continues.
      const folder = await unlessAborted(this.#stopped.signal, preparing, () => new Error('it was stopped'));
      this.master = login.master && { ...login.master, folder };
      this.#apply({ ...progress, state: 'starting' });
      return await this.#serve(login, plan.mountObstacle);
    } catch (thrown) {
      // The person may choose another folder next, or never use this host again.
      const isUseless = toObstacle(thrown).kind === 'unfit' && !record.enrolment && !this.#isStopping;
      if (isUseless) await login.session.ask('remove').catch(() => undefined);
      throw thrown;
    } finally {
      this.#server?.close();
      this.#server = this.master = undefined;
      await login.ssh.close();
    }
  }

  #apply(event: ConnectionEvent): ConnectionStep {
    const step = stepConnection(this.#connection, event, this.options.clock.monotonic());
    this.#connection = step.connection;
    if (step.shown) this.#show(step.shown);
    return step;
  }

  /** Publishes a state. If a step of the start lasts, publishes what it waits for. */
  #show(shown: LinkState): void {
    const { clock, onState } = this.options;
    this.#cancelNote?.();
    onState(shown);
    const step = describeSlowStep(shown);
    if (step !== undefined)
      this.#cancelNote = clock.callAfter(slowStepMs, () => onState({ ...shown, step, isSlow: true }));
  }

  async #serve({ ssh, session }: Login, known: MountObstacle | undefined): Promise<Obstacle> {
    const { record, clock } = this.options;
    const target = parseLogin(record.login, 'HOST');
    const fail = (obstacle: Obstacle): void => {
      session.fail(obstacle);
      void ssh.close();
    };
    const cancelLimit = clock.callAfter(nodeMs.start, () => fail(explainSilence(target, nodeMs.start)));
    const onReport = (report: Report): void => {
      cancelLimit();
      if (report.kind === 'failed') return fail(new Obstacle('unfit', report.cause, report.hint));
      const { slots, hasSandbox } = report;
      const mountObstacle = known ?? (report.mountObstacle && adaptMountObstacle(target, report.mountObstacle));
      this.#apply({ kind: 'ready', offer: { slots, hasSandbox, mountObstacle } });
    };
    const enrol: LinkHandlers['enrol'] = (enrolment) =>
      this.options.enrol(enrolment).catch((thrown: unknown) => void fail(toObstacle(thrown)));
    this.#server = new LinkServer(ssh.socket, { ...this.options, enrol, onReport }, clock);
    await Promise.race([ssh.ended, this.#server.closed]).finally(cancelLimit);
    await withTimeout(clock, reasonMs, ssh.ended, () => undefined);
    if (ssh.hasSucceeded && this.#connection.readyAt !== undefined && !this.#isStopping) this.options.onDeath();
    return session.explainEnd();
  }
}

/** Converts any error of a connection. */
export const toObstacle = (thrown: unknown): Obstacle =>
  thrown instanceof Obstacle
    ? thrown
    : new Obstacle('unfit', getErrorMessage(thrown), thrown instanceof DasError ? thrown.hint : undefined);
