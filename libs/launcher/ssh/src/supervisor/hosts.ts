import type { Env } from '@das/platform/basics';
import pLimit from 'p-limit';
import type { Request } from '../control-socket.js';
import type { HostDemand } from '../core/host-rules.js';
import { chooseName, parseLogin } from '../core/targets.js';
import { type HostDependencies, Host } from './host.js';
import { type HostRecords, writeHostRecords } from './host-records.js';
import { listOpenJobs } from './host-use.js';

type Connect = Extract<Request, { kind: 'connect' }>;

/** All hosts of a home. */
export class Hosts {
  readonly #byName = new Map<string, Host>();
  readonly #parts: HostDependencies;
  readonly #enqueue = pLimit(1);

  constructor(
    private readonly home: string,
    private readonly records: HostRecords,
    parts: Omit<HostDependencies, 'save'>,
  ) {
    this.#parts = { ...parts, save: () => this.#save() };
    for (const record of records.hosts) this.#byName.set(record.name, new Host(record, this.#parts));
  }

  get all(): Host[] {
    return [...this.#byName.values()];
  }

  find(name: string): Host | undefined {
    return this.#byName.get(name);
  }

  /** Returns the hosts that a request concerns, its targets first. Adds a host for each new target. */
  select({ targets, names, saves, caller: { canAsk } }: Connect): Map<Host, HostDemand> {
    const demands = new Map<Host, HostDemand>();
    for (const { login, slots } of targets)
      demands.set(this.#findOrAdd(login, demands), { isNamed: true, saves, canAsk, slots });
    const others = saves ? [] : this.all.filter(({ record }) => record.saved ?? names.includes(record.name));
    for (const host of others.filter((one) => !demands.has(one)))
      demands.set(host, { isNamed: false, isOfJob: names.includes(host.record.name), saves, canAsk });
    return demands;
  }

  /** Connects the hosts of the open jobs after a start of the cluster, and with `connectsSaved` all saved hosts. */
  async resume(env: Env, connectsSaved: boolean): Promise<void> {
    if (this.#byName.size === 0) return;
    const jobs = await listOpenJobs(this.#parts.client);
    const names = new Set(jobs.flatMap(({ hosts = {} }) => Object.keys(hosts)));
    const isWanted = ({ record }: Host): boolean =>
      names.has(record.name) || (record.saved !== undefined && (connectsSaved || jobs.length > 0));
    for (const host of this.all.filter((one) => one.view.state === 'off' && isWanted(one)))
      await host.connect({ isNamed: false, saves: false, canAsk: false }, { env, cwd: '/' });
  }

  /** Forgets a host, unless it still has files. */
  async forget({ record }: Host): Promise<void> {
    if (record.hasFiles) return;
    this.#byName.delete(record.name);
    await this.#save();
  }

  #findOrAdd(login: string, chosen: ReadonlyMap<Host, HostDemand>): Host {
    const known = this.all.find(({ record }) => record.login === login);
    if (known) return known;
    // A login that has never succeeded may have had a mistake, which this one corrects.
    const isTaken = (host: Host | undefined): boolean =>
      host !== undefined && (host.record.hasFiles === true || chosen.has(host) || host.view.state === 'connecting');
    const name = chooseName(parseLogin(login, 'HOST'), (one) => isTaken(this.find(one)));
    const host = new Host({ name, login, cwd: '/', folder: '', setup: '' }, this.#parts);
    this.#byName.set(name, host);
    return host;
  }

  #save(): Promise<void> {
    return this.#enqueue(() =>
      writeHostRecords(this.home, { ...this.records, hosts: this.all.map(({ record }) => record) }),
    );
  }
}
