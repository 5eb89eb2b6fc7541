import type { ClusterClient } from '@das/api-client';
import { type Hosts, type JobView, formatList } from '@das/contracts';
import { unlessAborted } from '@das/platform/basics';
import { type HostView, type Targets, HostClient, readHostRecords } from '@das/ssh';
import { succeeds } from '@das/kernel';
import { type CliClient, findSupervisedHome } from '../../client/cli-client.js';
import { listOwnNodes } from '../../client/own-cluster.js';
import type { Context } from '../../context.js';
import { UsageError } from '../../core/parse.js';
import { describeHost, explainLateHost, listHostNotes } from '../../core/status/host-lines.js';
import { describeCaller } from './ask-person.js';
import type { NodeNames } from './jobs-per-node.js';
import { findMountedLanguage, openMountNotes } from '../../output/mount-notes.js';

/** Returns the home whose supervisor connects to hosts. @throws UsageError if the command uses another cluster. */
export function requireSupervisedHome(client: ClusterClient): string {
  const home = findSupervisedHome(client);
  if (home !== undefined) return home;
  throw new UsageError('only the cluster of this machine can reach hosts over SSH, and this command uses another one', {
    hint: 'add the host to that cluster with `das node invite`; or add --home DIR, which starts a cluster here',
  });
}

/** Returns whether a host is ready, or will not become ready by itself. */
export const isSettled = ({ state }: HostView): boolean => ['ready', 'failed', 'off'].includes(state);

const hasNode = ({ state }: HostView): boolean => state === 'starting' || state === 'ready';

/** Prints the notes about the hosts of a job, and records the time that each has needed to become ready (ms). */
function followHosts({ clock, note }: Context, runsHere: boolean) {
  const began = clock.monotonic();
  const readyAfterMs = new Map<string, number>();
  let hadHost = false;
  const onHosts = (hosts: readonly HostView[], before: readonly HostView[] = []): void => {
    for (const [at, host] of hosts.entries()) {
      for (const { message, annotations } of listHostNotes(before[at], host)) note(message, annotations);
      hadHost ||= host.state === 'ready';
      if (host.state === 'ready' && before[at]?.state === 'starting')
        readyAfterMs.set(host.name, clock.monotonic() - began);
    }
    if (runsHere || !hadHost || hosts.some(({ state }) => state !== 'failed')) return;
    hadHost = false;
    note('no machine is left for the job; press Ctrl-C, and continue it on this machine with: das retry last -S :');
  };
  return { onHosts, readyAfterMs };
}

export interface WantedHosts {
  /** The hosts of `-S`. */
  readonly named?: Targets | undefined;
  /** The hosts of a job that exists already. */
  readonly names?: readonly string[];
  readonly mayAsk?: boolean;
}

/** The hosts of one job. While it is open, the person gets their prompts and their notes. */
export class JobHosts {
  #mountedLanguage: string | undefined;

  private constructor(
    private readonly context: Context,
    private readonly link: HostClient,
    private readonly named: Targets & { readonly ownNodes: readonly string[] },
    private readonly readyAfterMs: ReadonlyMap<string, number>,
  ) {}

  /** See `openJobHosts`. */
  static async open(context: Context, client: ClusterClient, wanted: WantedHosts) {
    const { io, options, clock } = context;
    const { named = { targets: [] }, names = [], mayAsk = true } = wanted;
    const home = requireSupervisedHome(client);
    const { hosts: known } = await readHostRecords(home);
    const isUsed = known.some(({ name, saved }) => saved !== undefined || names.includes(name));
    if (named.targets.length === 0 && named.ownSlots === undefined && !isUsed) return undefined;
    const { caller, ask } = describeCaller(context, mayAsk);
    const { onHosts, readyAfterMs } = followHosts(context, named.ownSlots !== 0);
    const request = { kind: 'connect', caller, targets: named.targets, names, saves: false } as const;
    const ownNodes = await listOwnNodes((client as CliClient).endpoint, options, io);
    const link = await HostClient.open(home, request, { ask, onHosts }, clock);
    return new JobHosts(context, link, { ...named, ownNodes }, readyAfterMs);
  }

  /** Returns the option `hosts` of the job. If only hosts may run items, waits for the first. @throws Error if none can. */
  async toOption(): Promise<Hosts | undefined> {
    const { targets, ownSlots, ownNodes } = this.named;
    if (targets.length === 0 && ownSlots === undefined) return undefined;
    const hosts = await this.link.waitFor((link) => link.hosts);
    if (ownSlots === 0 && hosts.length > 0) await this.#waitForFirst();
    const ofTargets = targets.map(({ slots }, at) => [hosts[at]!.name, slots ?? null] as const);
    const share = (at: number): number => Math.floor((ownSlots! + ownNodes.length - 1 - at) / ownNodes.length);
    const ofOwn = ownSlots === undefined ? [] : ownNodes.map((name, at) => [name, share(at)] as const);
    return Object.fromEntries([...ofTargets, ...ofOwn]);
  }

  /** Returns the names of the nodes of this machine, and of the hosts, which may not have joined yet. */
  async listNames(): Promise<NodeNames> {
    const hosts = await this.link.waitFor((link) => link.hosts);
    return { own: this.named.ownNodes, remote: hosts.map(({ name }) => name) };
  }

  /** From now on, prints a note for each host that cannot mount the files of the job, even if it gets no part. */
  async explainMounts(job: JobView): Promise<void> {
    const printNotes = await openMountNotes(this.context, job.workspace);
    this.#mountedLanguage = await findMountedLanguage(this.context.io, job.workspace);
    // This wait sees each change of a host, and ends with the link.
    if (printNotes) void succeeds(this.link.waitFor(({ hosts = [] }) => printNotes(job, hosts)));
  }

  /** Resolves when the hosts that have refused a job have reported why, or at the signal. A node gets parts just before that report. */
  async waitForRefusers({ nodeStatistics }: JobView, interrupted: AbortSignal): Promise<void> {
    const names: string[] =
      nodeStatistics?.causes.flatMap(({ kind, machines }) => (kind === 'refused' ? machines : [])) ?? [];
    const isDue = ({ name, state }: HostView): boolean => state === 'starting' && names.includes(name);
    const done = this.link.waitFor(({ hosts = [] }) => !hosts.some(isDue) || undefined);
    await succeeds(unlessAborted(interrupted, done, () => new Error('interrupted')));
  }

  /** Resolves when ssh needs this command for no more prompts, or at the signal. */
  async waitForLogins(interrupted: AbortSignal): Promise<void> {
    const done = this.link.waitFor(
      ({ hosts, isAsking }) => (!isAsking && hosts?.every(({ state }) => state !== 'connecting')) || undefined,
    );
    await unlessAborted(interrupted, done, () => new Error('interrupted')).catch(() => undefined);
  }

  /** Closes the hosts after a job. A prompt that vanished would let the person type the rest of a password into the shell. */
  async finishPrompts(interrupted: AbortSignal): Promise<void> {
    if (this.link.hasAsked) await this.waitForLogins(interrupted);
    await this.close();
  }

  /** Resolves when each named host is ready or has failed. */
  async waitForTargets(): Promise<void> {
    await this.link.waitFor(({ hosts }) => hosts?.slice(0, this.named.targets.length).every(isSettled) || undefined);
  }

  /** Returns the hosts that were not ready for a job, with the reason. Must be called when the job ends. */
  listLateHosts({ wallMs = Infinity }: JobView): [name: string, reason: string][] {
    return (this.link.hosts ?? []).flatMap((host) => {
      const reason = explainLateHost(host, (this.readyAfterMs.get(host.name) ?? 0) / wallMs, this.#mountedLanguage);
      return reason === undefined ? [] : [[host.name, reason]];
    });
  }

  /** The hosts stay connected. */
  close(): Promise<void> {
    return this.link.close();
  }

  async #waitForFirst(): Promise<void> {
    const { showBar } = this.context;
    const waiting = this.link.waitFor(({ hosts: all = [], isAsking }) => {
      // No job has a bar yet, so its line shows the uploads. A prompt of ssh needs that line.
      const busy = isAsking ? undefined : all.find(({ step }) => step !== undefined);
      showBar(busy && describeHost(busy));
      return all.some(hasNode) || all.every(isSettled) ? all : undefined;
    });
    const hosts = await waiting.finally(() => showBar(undefined));
    if (hosts.some(hasNode)) return;
    const names = formatList(hosts.map(({ name }) => name));
    const reason = this.named.listsOwn ? '0/: excludes this machine' : 'only hosts may run the items';
    throw new Error(`no item ran, because ${reason}, and ${names} can take no part`);
  }
}
