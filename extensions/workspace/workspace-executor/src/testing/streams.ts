import { Duplex } from 'node:stream';
import type { FileReply } from '@das/contracts/file-protocol';
import type { Clock } from '@das/kernel';
import { StreamServer } from '@das/file-service';
import type { Dialing } from '../remote/dialer.js';

type Answer = ConstructorParameters<typeof StreamServer>[2];

/** Returns two connected ends. `canPass` can hold back the bytes, as a cut link does. */
export function createSocketPair(canPass = (): boolean => true): [Duplex, Duplex] {
  const create = (other: () => Duplex): Duplex =>
    new Duplex({
      read: () => undefined,
      write: (chunk: Buffer, _, done) => {
        const copy = Buffer.from(chunk);
        if (canPass()) queueMicrotask(() => other().push(copy));
        done();
      },
      destroy: (_, done) => (canPass() && other().destroy(), done(null)),
    });
  const ends: [Duplex, Duplex] = [create(() => ends[1]), create(() => ends[0])];
  return ends;
}

/** A rendezvous in memory. Each stream leads to `answer`, unless `outcome` is set. */
export class FakeDialer {
  isCutOff = false;
  hasReachedService = false;
  /** While it is false, no byte of the open streams arrives. */
  canPass = true;
  outcome: Dialing | undefined;
  readonly servers: StreamServer[] = [];
  readonly extended: number[] = [];

  constructor(
    private readonly clock: Clock,
    private readonly answer: (...call: Parameters<Answer>) => FileReply | Promise<FileReply>,
  ) {}

  async dial(): Promise<Dialing> {
    if (this.outcome !== undefined) return this.outcome;
    const [socket, far] = createSocketPair(() => this.canPass);
    this.servers.push(new StreamServer(far, this.clock, this.answer));
    return { outcome: 'opened', socket };
  }

  async extend({ attempt }: { readonly attempt: number }): Promise<{ readonly outcome: 'extended' }> {
    this.extended.push(attempt);
    return { outcome: 'extended' };
  }

  close(): void {
    for (const server of this.servers) server.close();
  }
}
