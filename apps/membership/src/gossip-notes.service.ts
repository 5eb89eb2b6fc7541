import type { Clock } from '@das/kernel';
import { type Address, type EngineNote, formatAddress, formatIp } from '@das/memberlist';
import { CLOCK, LOGGER, type Logger } from '@das/platform';
import { Inject, Injectable } from '@nestjs/common';
import { NoteLimiter } from './core/note-limiter.js';

/** Codes of the events that memberlist or this service reports. */
export type NoteCode =
  | EngineNote['code']
  | 'nameConflict'
  | 'ownName'
  | 'portInUse'
  | 'joinFailed'
  | 'keysAdopted'
  | 'keysDiffer'
  | 'keysStale'
  | 'plaintext'
  | 'slowBus'
  | 'metaTooLarge';

/** Time for which a conflict of names is reported (ms). */
const conflictKeptMs = 600_000;

type Level = 'debug' | 'info' | 'warn' | 'error';

/** Log level and text of each code. An event whose code has no entry is logged as a warning, and its detail is the text. */
const formats: Partial<Record<NoteCode, readonly [Level, ((detail: string) => string)?]>> = {
  'wire.decrypt': [
    'warn',
    (detail) =>
      `received gossip encrypted with a key that this node does not have (${detail}); compare the keys with das cluster rotate-keys gossip --list`,
  ],
  'wire.plaintext': ['warn', (detail) => `rejected unencrypted gossip (${detail})`],
  'wire.label': ['warn', (detail) => `rejected gossip of another cluster: its label is different (${detail})`],
  'wire.remote': ['warn', (detail) => `another node rejected the gossip of this node: ${detail}`],
  mergeRefused: ['warn', (detail) => `rejected the member list of another node: ${detail}`],
  badVersions: ['warn', (detail) => `rejected a member with an invalid protocol version: ${detail}`],
  publicPlaintext: ['warn', () => 'gossip on a public address is not encrypted'],
  udpBroken: ['warn', (detail) => `TCP works, but UDP packets are lost: ${detail}`],
  internal: ['error', (detail) => `internal error in gossip: ${detail}`],
  paused: ['info', (detail) => `this process was paused: ${detail}`],
  refuted: ['info'],
  pushPull: ['info', (detail) => `a push/pull exchange with a member failed: ${detail}`],
  stream: ['info'],
  probeFailed: ['debug'],
  unknownAck: ['debug'],
  keysAdopted: ['info'],
};

/** Counts events by code and logs them. Each code is logged at most once every 10 s per peer address, so that no peer can fill the log. */
@Injectable()
export class GossipNotesService {
  readonly #counts = new Map<NoteCode, number>();
  readonly #limiter = new NoteLimiter();
  /** Monotonic time (ms). */
  #namesakeSeenAt = -Infinity;

  constructor(
    @Inject(LOGGER) private readonly log: Logger,
    @Inject(CLOCK) private readonly clock: Clock,
  ) {}

  /** Number of events since the start, by code. */
  get counts(): Record<string, number> {
    return Object.fromEntries(this.#counts);
  }

  /** Whether another node has recently claimed the name of this node. */
  get hasNamesake(): boolean {
    return this.clock.monotonic() - this.#namesakeSeenAt < conflictKeptMs;
  }

  /** `about`: the peer or another subject of the event. Similar events with the same subject are logged at most once every 10 s. */
  note(code: NoteCode, detail: string, about: Address | string = ''): void {
    this.#counts.set(code, (this.#counts.get(code) ?? 0) + 1);
    if (code === 'ownName') this.#namesakeSeenAt = this.clock.monotonic();
    // Limit the log lines for each IP address, not for each port, because every connection of a peer has a new port.
    const subject = typeof about === 'string' ? about : formatIp(about.addr);
    const suppressed = this.#limiter.take(code, subject, this.clock.monotonic());
    if (suppressed === undefined) return;
    const [level, format = (text: string) => text] = formats[code] ?? ['warn'];
    const from = typeof about === 'string' ? '' : `; from ${formatAddress(about)}`;
    const more = suppressed === 0 ? '' : `; ${suppressed} similar events since the last line`;
    this.log[level]({ code, suppressed }, `${format(detail.slice(0, 500))}${from}${more}`);
  }
}
