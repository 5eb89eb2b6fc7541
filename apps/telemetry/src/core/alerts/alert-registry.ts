import { type Alert, type AlertCode, formatList } from '@das/contracts';
import { type EpochMs, deleteOldest } from '@das/kernel';
import { alertRules } from './alert-rules.js';

export const endedAlertsMax = 100;
/** If more nodes have the same problem, they share one alert. */
const nodeAlertsMax = 10;
/** Time for which ended alerts are listed (ms). */
export const alertAgeMsMax = 86_400_000;
/** Minimum time between two publications of an active alert whose text changes (ms). */
const textMs = 60_000;
/** Active alerts are published again after this time (ms), because the event log removes events after a day. */
export const renewMs = 21_600_000;

/** A problem that exists now. It becomes an alert if it continues to exist for long enough. */
export interface Problem extends Pick<Alert, 'code' | 'text' | 'node' | 'job' | 'service'> {
  /** Start of the problem, if it is known. */
  readonly since?: EpochMs;
}

/** Whether the webhook has accepted the start or the end of an alert. Undefined if it has accepted neither. */
export type Notified = 'begin' | 'end' | undefined;

interface Entry {
  alert: Alert;
  notified: Notified;
  /** The last time at which the problem existed. */
  seenAt: EpochMs;
  publishedAt: EpochMs;
}

/**
 * The active alerts, and those that ended in the last day. A problem becomes an alert after it has lasted for some time, and the alert ends
 * after the problem has been absent for some time. So a problem that comes and goes is one alert.
 */
export class AlertRegistry {
  /** Problems that have no alert yet, with the time at which they were first seen. */
  readonly #candidates = new Map<string, EpochMs>();
  readonly #active = new Map<string, Entry>();
  readonly #ended = new Map<string, Entry>();
  /** The nodes of each shared alert at its last notification, without the ones that have recovered. */
  readonly #sharing = new Map<AlertCode, ReadonlySet<string>>();

  /**
   * Updates the alerts with these codes. `problems` are all problems with these codes that exist now. Returns the alerts that began,
   * changed or ended, and that the caller must publish.
   */
  update(codes: readonly AlertCode[], problems: readonly Problem[], now: EpochMs): Alert[] {
    const present = new Map(this.#combine(problems, now).map((problem) => [toKey(problem), problem]));
    for (const [key] of this.#candidates)
      if (codes.includes(parseCode(key)) && !present.has(key)) this.#candidates.delete(key);
    const changed = [...present].flatMap(([key, problem]) => this.#addProblem(key, problem, now) ?? []);
    const gone = [...this.#active].filter(([key]) => codes.includes(parseCode(key)) && !present.has(key));
    return [...changed, ...gone.flatMap(([key, entry]) => this.#endAfterPause(key, entry, now) ?? [])];
  }

  /**
   * Called when this node starts to report the alerts with these codes instead of another node. This node has not checked the problems yet,
   * so it assumes that the problems of active alerts still exist. It deletes its own older records of problems without an alert, because
   * they may be outdated.
   */
  takeOver(codes: readonly AlertCode[], now: EpochMs): void {
    for (const key of this.#candidates.keys()) if (codes.includes(parseCode(key))) this.#candidates.delete(key);
    for (const [key, entry] of this.#active) if (codes.includes(parseCode(key))) entry.seenAt = now;
  }

  /** Records an alert that another service has published or stored. If two nodes have reported the same problem, the alert that began first is kept. */
  record(alert: Alert, notified: Notified, now: EpochMs): void {
    const key = toKey(alert);
    const active = this.#active.get(key);
    // The event may have been published before the webhook replied. In this case, this book contains the newer value of `notified`.
    const latest = notified === 'end' ? notified : (this.getNotified(alert.id) ?? notified);
    const entry = { alert, notified: latest, seenAt: now, publishedAt: now };
    if (alert.until !== undefined) {
      if (active?.alert.id === alert.id) this.#active.delete(key);
      this.#addEnded(entry);
    } else if (!this.#ended.has(alert.id) && (active === undefined || active.alert.since >= alert.since))
      this.#active.set(key, entry);
  }

  /** Returns the active alerts first, and then the newest of the ended ones. */
  read(now: EpochMs): Alert[] {
    for (const [id, { alert }] of this.#ended) if (now - (alert.until ?? now) > alertAgeMsMax) this.#ended.delete(id);
    const sort = (entries: Iterable<Entry>) =>
      [...entries].map(({ alert }) => alert).sort((one, other) => other.since - one.since);
    return [...sort(this.#active.values()), ...sort(this.#ended.values())];
  }

  /**
   * Returns the alerts whose start or end must still be sent to the webhook. If an alert ended before the webhook accepted its start, the
   * alert is not sent at all.
   */
  listUnnotified(): Alert[] {
    return [
      ...[...this.#active.values()].filter(({ notified }) => notified === undefined),
      ...[...this.#ended.values()].filter(({ notified }) => notified === 'begin'),
    ].map(({ alert }) => alert);
  }

  /** Records that the webhook has accepted the last change of an alert. */
  markNotified({ id, until }: Alert): void {
    const entry = this.#find(id);
    if (entry !== undefined) entry.notified = until === undefined ? 'begin' : 'end';
  }

  getNotified(id: string): Notified {
    return this.#find(id)?.notified;
  }

  /**
   * Combines the problems of nodes if too many have the same code. A node that already has its own alert keeps it, because the end of this
   * alert would say that the problem is solved.
   */
  #combine(problems: readonly Problem[], now: EpochMs): readonly Problem[] {
    let combined = problems;
    for (const code of new Set(problems.map((problem) => problem.code))) {
      const ofNodes = problems.filter((problem) => problem.code === code && problem.node !== undefined);
      const added = new Set(ofNodes.filter((problem) => !this.#active.has(toKey(problem))));
      const [first] = added;
      if (first === undefined || (ofNodes.length <= nodeAlertsMax && !this.#active.has(code))) continue;
      const nodes = [...added].map(({ node = '' }) => node);
      this.#notifyOfFurtherNodes(code, nodes, now);
      const names = formatList(nodes);
      const text = added.size === 1 ? first.text : `${added.size} nodes (${names}); for example, ${first.text}`;
      combined = [...combined.filter((problem) => !added.has(problem)), { code, text: text.slice(0, 1_000) }];
    }
    return combined;
  }

  /** Makes the webhook receive a shared alert again if further nodes have joined it. Otherwise, one dead node would hide later outages. */
  #notifyOfFurtherNodes(code: AlertCode, nodes: readonly string[], now: EpochMs): void {
    const entry = this.#active.get(code);
    const known = (entry && this.#sharing.get(code)) ?? new Set(nodes);
    const isDue = entry !== undefined && now - entry.publishedAt >= textMs && nodes.some((node) => !known.has(node));
    if (isDue) entry.notified = undefined;
    this.#sharing.set(code, new Set(nodes.filter((node) => isDue || known.has(node))));
  }

  #find(id: string): Entry | undefined {
    return this.#ended.get(id) ?? [...this.#active.values()].find(({ alert }) => alert.id === id);
  }

  #addProblem(key: string, { since, ...facts }: Problem, now: EpochMs): Alert | undefined {
    const active = this.#active.get(key);
    if (active !== undefined) return renewAlert(active, facts.text, now);
    const firstSeen = this.#candidates.getOrInsert(key, now);
    if (now - firstSeen < alertRules[facts.code].beginAfterMs) return undefined;
    this.#candidates.delete(key);
    const start = since ?? firstSeen;
    const alert: Alert = { ...facts, id: `${key}:${start}`, since: start };
    this.#active.set(key, { alert, notified: undefined, seenAt: now, publishedAt: now });
    return alert;
  }

  #endAfterPause(key: string, entry: Entry, now: EpochMs): Alert | undefined {
    if (now - entry.seenAt < alertRules[entry.alert.code].endAfterMs) return undefined;
    this.#active.delete(key);
    const alert = { ...entry.alert, until: Math.max(entry.seenAt, entry.alert.since) };
    this.#addEnded({ ...entry, alert });
    return alert;
  }

  #addEnded(entry: Entry): void {
    this.#ended.delete(entry.alert.id);
    this.#ended.set(entry.alert.id, entry);
    deleteOldest(this.#ended, endedAlertsMax);
  }
}

function renewAlert(entry: Entry, text: string, now: EpochMs): Alert | undefined {
  entry.seenAt = now;
  const isChanged = entry.alert.text !== text;
  entry.alert = { ...entry.alert, text };
  if (now - entry.publishedAt < (isChanged ? textMs : renewMs)) return undefined;
  entry.publishedAt = now;
  return entry.alert;
}

/** Returns the key of a problem. There is at most one active alert for each key. */
const toKey = ({ code, node, job, service }: Pick<Alert, 'code' | 'node' | 'job' | 'service'>): string =>
  [code, node ?? job ?? service].filter((word) => word !== undefined).join(':');
const parseCode = (key: string): AlertCode => key.split(':')[0] as AlertCode;
